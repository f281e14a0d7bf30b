import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
/** Uses up a join token; undefined when it is unknown, used or expired. */
export function redeemJoinToken(tx: Db, tokenHash: Buffer): Promise<{ node_id: string } | undefined> {
  return tx
    .updateTable('join_tokens')
    .set({ used_at: sql<Date>`now()` })
    .where('token_hash', '=', tokenHash)
    .where('used_at', 'is', null)
    .where('expires_at', '>', sql<Date>`now()`)
    .returning('node_id')
    .executeTakeFirst();
}

export async function noteJoined(tx: Db, nodeId: string, platform: string | null): Promise<void> {
  await tx
    .updateTable('nodes')
    .set({ joined_at: sql<Date>`now()`, platform, moved_out_at: null, updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .execute();
}

/** @returns the node, or undefined if it was not waiting for approval */
export function admitNode(
  tx: Db,
  nodeId: string,
): Promise<{ chain_profile_id: string; node_type: string } | undefined> {
  return tx
    .updateTable('nodes')
    .set({ pending_approval: false, updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .where('pending_approval', '=', true)
    .where('removed_at', 'is', null)
    .returning(['chain_profile_id', 'node_type'])
    .executeTakeFirst();
}

export async function noteMovedOut(tx: Db, nodeId: string): Promise<void> {
  await tx
    .updateTable('nodes')
    .set({ moved_out_at: sql<Date>`now()`, updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .execute();
}

export async function noteRemoved(tx: Db, nodeId: string): Promise<void> {
  await tx
    .updateTable('nodes')
    .set({ removed_at: sql<Date>`now()`, pending_approval: false, updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .execute();
}

export async function setQuarantined(tx: Db, nodeId: string, quarantined: boolean): Promise<void> {
  await tx
    .updateTable('nodes')
    .set({ quarantined_at: quarantined ? sql<Date>`now()` : null, updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .execute();
}
