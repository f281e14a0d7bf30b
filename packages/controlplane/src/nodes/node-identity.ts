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
    .set({ joined_at: sql<Date>`now()`, platform, updated_at: sql<Date>`now()` })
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
