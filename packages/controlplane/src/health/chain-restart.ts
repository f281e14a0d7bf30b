import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Logger } from '../feature/feature.ts';

/** A chain counts as restarted when its best height has not grown for this long and every node is below it. */
const HALTED_AFTER_MS = 60_000;
/** Only nodes seen within this time are considered. */
const SEEN_WITHIN_MS = 30_000;

/**
 * A restarted chain, such as a testnet, stays below its old best height and would count as halted forever. When every
 * live node has been below the best height for a while, this resets it to the highest node's. If the chain merely lost
 * its highest node, halt detection is delayed once, by one interval.
 * @returns how many chains were reset
 */
export async function rewindRestartedChains(db: Db, log: Logger, now: Date): Promise<number> {
  const { rows } = await sql<{ chain: string; height: number }>`
    update chain_heights c set best_height = fleet.height, grew_at = ${now}
      from (select chain_profile_id, max(height) as height from nodes
             where last_heartbeat_at > ${new Date(now.getTime() - SEEN_WITHIN_MS)} and height is not null
             group by chain_profile_id) fleet
     where fleet.chain_profile_id = c.chain_profile_id and fleet.height < c.best_height
       and c.grew_at < ${new Date(now.getTime() - HALTED_AFTER_MS)}
    returning c.chain_profile_id as chain, c.best_height as height`.execute(db);
  for (const { chain, height } of rows) {
    log.warn({ chain_profile_id: chain, height }, 'every node is below the best known height; resetting it');
  }
  return rows.length;
}
