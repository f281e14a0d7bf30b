import { createHash } from 'node:crypto';
import { dryRunQuerySchema } from '@hoodcloud/contracts/common/fields';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { sql, type Transaction } from 'kysely';
import { z } from 'zod';
import { type Database, json } from '../db/database.ts';
import type { Tables } from '../db/generated/tables.ts';
import { actorOf } from './actor.ts';
import { ProblemError } from './problem-error.ts';

/** The headers that every mutation accepts. */
const headers = z.looseObject({ 'idempotency-key': z.string().min(1).max(255).optional() });

/** Part of the schema of every route that changes something. */
export const mutationSchema = { querystring: dryRunQuerySchema, headers } as const;

/** Adds `If-Match`, for resources that two operators may change concurrently. */
export const conditionalMutationSchema = {
  querystring: dryRunQuerySchema,
  headers: headers.extend({ 'if-match': z.string().min(1).max(200).optional() }),
} as const;

export interface Mutation<Body> {
  readonly reply: FastifyReply;
  /** The status on success. A dry run always returns 200. */
  readonly status: 200 | 201 | 202;
  readonly work: (tx: Transaction<Tables>) => Promise<Body>;
  /** Removes secrets that are shown only once. Applied to dry runs and replays. */
  readonly withoutSecret: ((body: Body) => Body) | undefined;
}

/**
 * Every mutating request goes through here. It runs in one transaction, once per `Idempotency-Key`. With
 * `?dry_run=true` it runs in full and returns its response, but the transaction is rolled back.
 */
export async function mutate<Body>(
  db: Database,
  reply: FastifyReply,
  status: Mutation<Body>['status'],
  work: Mutation<Body>['work'],
  withoutSecret?: Mutation<Body>['withoutSecret'],
): Promise<Body> {
  const mutation = { reply, status, work, withoutSecret };
  const { dry_run: dryRun } = reply.request.query as { dry_run?: boolean };
  return dryRun ? rehearse(db, mutation) : onceByKey(db, mutation);
}

/** The handler of a mutation that has nothing to do outside its transaction. */
export function mutation<Request extends FastifyRequest, Body>(
  db: Database,
  status: Mutation<Body>['status'],
  work: (tx: Transaction<Tables>, request: Request, reply: FastifyReply) => Promise<Body>,
  withoutSecret?: NoInfer<Mutation<Body>['withoutSecret']>,
): (request: Request, reply: FastifyReply) => Promise<Body> {
  return (request, reply) => mutate(db, reply, status, (tx) => work(tx, request, reply), withoutSecret);
}

async function rehearse<Body>(db: Database, { reply, work, withoutSecret }: Mutation<Body>): Promise<Body> {
  const transaction = await db.startTransaction().execute();
  try {
    const body = await work(transaction as unknown as Transaction<Tables>);
    reply.code(200).header('dry-run', 'true');
    return withoutSecret ? withoutSecret(body) : body;
  } finally {
    await transaction.rollback().execute();
  }
}

/**
 * Runs a mutation once per `Idempotency-Key`. The response is stored without its secret in the same transaction and
 * replayed for the same request. Failures are not stored, so they can be retried. The key is optional.
 * @throws ProblemError 422 when the key was used for another request
 */
async function onceByKey<Body>(db: Database, { reply, status, work, withoutSecret }: Mutation<Body>): Promise<Body> {
  const { request } = reply;
  const key = request.headers['idempotency-key'];
  return db.transaction().execute(async (tx) => {
    reply.code(status);
    if (typeof key !== 'string' || key === '') return work(tx);
    const actor = actorOf(request);
    // A concurrent duplicate waits here for the first request to finish.
    await sql`select pg_advisory_xact_lock(hashtextextended(${`${actor}\n${key}`}, 0))`.execute(tx);
    const stored = await storedAnswer(tx, actor, key, requestHash(request));
    if (stored) {
      reply.code(stored.response_status).header('idempotency-replayed', 'true');
      return stored.response_body as Body;
    }
    const body = await work(tx);
    const kept = withoutSecret ? withoutSecret(body) : body;
    await tx
      .insertInto('idempotency_keys')
      .values({ key, actor, request_hash: requestHash(request), response_status: status, response_body: json(kept) })
      .execute();
    return body;
  });
}

async function storedAnswer(tx: Transaction<Tables>, actor: string, key: string, hash: string) {
  const stored = await tx
    .selectFrom('idempotency_keys')
    .select(['request_hash', 'response_status', 'response_body'])
    .where('actor', '=', actor)
    .where('key', '=', key)
    .executeTakeFirst();
  if (stored && stored.request_hash !== hash) {
    throw new ProblemError(
      422,
      'idempotency_key_reused',
      'This Idempotency-Key was used for another request; use a new key for each operation.',
    );
  }
  return stored;
}

function requestHash(request: FastifyRequest): string {
  return createHash('sha256')
    .update(`${request.method} ${request.url}\n${JSON.stringify(request.body)}`)
    .digest('hex');
}
