import { dryRunQuerySchema } from '@hoodcloud/contracts/common/fields';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Transaction } from 'kysely';
import { z } from 'zod';
import type { Database } from '../db/database.ts';
import type { Tables } from '../db/generated/tables.ts';
import { onceByKey } from './idempotency.ts';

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
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  /** The status on success. A dry run always returns 200. */
  readonly status: 200 | 201 | 202;
  readonly work: (tx: Transaction<Tables>) => Promise<Body>;
  /** Removes secrets that are shown only once. Applied to dry runs and replays. */
  readonly withoutSecret?: (body: Body) => Body;
}

/**
 * Every mutating request goes through here. It runs in one transaction, once per `Idempotency-Key`. With
 * `?dry_run=true` it runs in full and returns its response, but the transaction is rolled back.
 */
export async function mutate<Body>(db: Database, mutation: Mutation<Body>): Promise<Body> {
  const { dry_run: dryRun } = mutation.request.query as { dry_run?: boolean };
  return dryRun ? rehearse(db, mutation) : onceByKey(db, mutation);
}

/** The handler of a mutation that has nothing to do outside its transaction. */
export function mutation<Request extends FastifyRequest, Body>(
  db: Database,
  status: Mutation<Body>['status'],
  work: (tx: Transaction<Tables>, request: Request, reply: FastifyReply) => Promise<Body>,
): (request: Request, reply: FastifyReply) => Promise<Body> {
  return (request, reply) => mutate(db, { request, reply, status, work: (tx) => work(tx, request, reply) });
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
