import { randomBytes } from 'node:crypto';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { CreateEnrollmentTokenRequest, EnrollmentTokenView } from '@hoodcloud/contracts/http/enrollment';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { timestamp, timestampOrNull } from '../http/views.ts';
import { hashAgentSecret } from '../nodes/agent-credentials.ts';
import { beginMove } from './move-node.ts';

/** Tells an enrollment token from a node's own join token, and lets secret scanners find a leaked one. */
export const ENROLLMENT_TOKEN_PREFIX = 'hcenroll_';

const NEXT = 'create a new one with `hoodctl join-command`';

/** The token cannot enroll a host. The message is for the operator on that host. */
export class TokenRefusedError extends DomainError {
  constructor(problem: string) {
    super('token_refused', `the token ${problem}: ${NEXT}`, {});
  }
}

/** By the database's clock, so that all roles agree. */
const STATUS = sql<EnrollmentTokenView['status']>`
  case when revoked_at is not null then 'revoked' when uses >= max_uses then 'exhausted'
       when expires_at <= clock_timestamp() then 'expired' else 'active' end`;

function tokens(db: Db) {
  return db.selectFrom('enrollment_tokens').selectAll().select(STATUS.as('status'));
}

type TokenRow = Awaited<ReturnType<ReturnType<typeof tokens>['executeTakeFirstOrThrow']>>;

export async function createEnrollmentToken(
  tx: Db,
  request: CreateEnrollmentTokenRequest,
  actor: string,
): Promise<EnrollmentTokenView & { readonly token: string }> {
  const { labels, reason, move } = request;
  const { max_uses, requires_approval } = move ? { max_uses: 1, requires_approval: false } : request;
  if (move) await beginMove(tx, move.node_id, move.old_host_is_off, actor);
  const token = `${ENROLLMENT_TOKEN_PREFIX}${randomBytes(32).toString('base64url')}`;
  const row = await tx
    .insertInto('enrollment_tokens')
    .values({
      token_hash: hashAgentSecret(token),
      max_uses,
      requires_approval,
      labels: json(labels),
      moves_node_id: move?.node_id ?? null,
      created_by: actor,
      expires_at: sql<Date>`now() + make_interval(secs => ${request.expires_in_seconds})`,
    })
    .returningAll()
    .executeTakeFirstOrThrow();
  await appendEvent(tx, {
    kind: 'enrollment_token_created',
    subjectType: 'enrollment_token',
    subjectId: row.id,
    actor,
    data: { expires_at: timestamp(row.expires_at), max_uses, requires_approval, reason: reason ?? null },
  });
  return { ...viewOf({ ...row, status: 'active' }), token };
}

/** One page of tokens, newest first. */
export async function listEnrollmentTokens(
  db: Db,
  { cursor, limit }: { readonly cursor?: string | undefined; readonly limit: number },
): Promise<Page<EnrollmentTokenView>> {
  let select = tokens(db)
    .orderBy('created_at', 'desc')
    .orderBy('id', 'desc')
    .limit(limit + 1);
  if (cursor) {
    const [id] = decodeCursor(cursor, ['uuid']);
    select = select.where(
      sql<boolean>`(created_at, id) < (select created_at, id from enrollment_tokens where id = ${id})`,
    );
  }
  return toPage(await select.execute(), limit, viewOf, (row) => [row.id]);
}

/** Nodes that have enrolled are not affected. Idempotent. @returns null if there is no such token */
export async function revokeEnrollmentToken(tx: Db, id: string, actor: string): Promise<EnrollmentTokenView | null> {
  const revoked = await tx
    .updateTable('enrollment_tokens')
    .set({ revoked_at: sql<Date>`now()` })
    .where('id', '=', id)
    .where('revoked_at', 'is', null)
    .returning('uses')
    .executeTakeFirst();
  if (revoked) {
    const subject = { subjectType: 'enrollment_token', subjectId: id } as const;
    await appendEvent(tx, { kind: 'enrollment_token_revoked', ...subject, actor, data: { uses: revoked.uses } });
  }
  const row = await tokens(tx).where('id', '=', id).executeTakeFirst();
  return row ? viewOf(row) : null;
}

/**
 * Finds a token by its secret. In a transaction it stays locked, which keeps its count exact.
 * @throws TokenRefusedError
 */
export async function lockToken(db: Db, secret: string): Promise<EnrollmentTokenView> {
  const row = await tokens(db).where('token_hash', '=', hashAgentSecret(secret)).forNoKeyUpdate().executeTakeFirst();
  if (!row) throw new TokenRefusedError('is unknown to this control plane');
  return viewOf(row);
}

/** @throws TokenRefusedError */
export function requireActive({ status, revoked_at, expires_at, max_uses }: EnrollmentTokenView): void {
  if (status === 'revoked') throw new TokenRefusedError(`was revoked at ${revoked_at}`);
  if (status === 'expired') throw new TokenRefusedError(`expired at ${expires_at}`);
  if (status === 'exhausted') {
    throw new TokenRefusedError(`is exhausted (it was valid for ${max_uses} ${max_uses === 1 ? 'host' : 'hosts'})`);
  }
}

export async function countUse(tx: Db, id: string): Promise<void> {
  await tx.updateTable('enrollment_tokens').set({ uses: sql<number>`uses + 1` }).where('id', '=', id).execute();
}

function viewOf(row: TokenRow): EnrollmentTokenView {
  return {
    id: row.id,
    status: row.status,
    uses: row.uses,
    max_uses: row.max_uses,
    labels: row.labels as Record<string, string>,
    requires_approval: row.requires_approval,
    ...(row.moves_node_id !== null && { moves_node_id: row.moves_node_id }),
    created_by: row.created_by,
    created_at: timestamp(row.created_at),
    expires_at: timestamp(row.expires_at),
    revoked_at: timestampOrNull(row.revoked_at),
  };
}
