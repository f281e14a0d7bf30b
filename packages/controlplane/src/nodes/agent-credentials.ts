import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { newAgentCredential } from './agent-secret.ts';
import { closeStreamsOfNode } from './agent-session-store.ts';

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
