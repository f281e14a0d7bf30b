import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { closeStreamsOfNode } from './agent-session-store.ts';

/** Too long to guess, so storing an unsalted hash is safe. */
const SECRET_BYTES = 32;

/** Revokes the node's credential, if it has one, and closes its streams. */
export async function revokeCredential(tx: Db, nodeId: string): Promise<void> {
  await tx
    .updateTable('agent_credentials')
    .set({ revoked_at: sql<Date>`now()` })
    .where('node_id', '=', nodeId)
    .where('revoked_at', 'is', null)
    .execute();
  await closeStreamsOfNode(tx, nodeId, 'credential_revoked');
}

/** @returns the new secret, of which only the hash is stored */
export async function replaceCredential(tx: Db, nodeId: string): Promise<string> {
  await revokeCredential(tx, nodeId);
  const { secret, hash } = newAgentCredential();
  await tx.insertInto('agent_credentials').values({ node_id: nodeId, secret_hash: hash }).execute();
  return secret;
}

/** SHA-256 of a join token's or credential's text; only this is stored. */
export function hashAgentSecret(secret: string): Buffer {
  return createHash('sha256').update(secret, 'utf8').digest();
}

/** A node's new credential, shown to the agent once. The prefix lets secret scanners find a leaked one. */
export function newAgentCredential(): { secret: string; hash: Buffer } {
  const secret = `hcagent_${randomBytes(SECRET_BYTES).toString('base64url')}`;
  return { secret, hash: hashAgentSecret(secret) };
}

/** Compares two hashes in constant time. */
export function sameHash(one: Buffer, other: Buffer): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

/** The secret of an `authorization: Bearer <secret>` value; null when it is of another form. */
export function bearerSecret(header: string | undefined): string | null {
  return /^Bearer (\S+)$/i.exec(header ?? '')?.[1] ?? null;
}
