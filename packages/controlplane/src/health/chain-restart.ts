import { RESTARTED_AFTER_MS, restartedAt } from '@hoodcloud/domain/health/height-witnesses';
import type { Db } from '../db/database.ts';
import type { Logger } from '../feature/feature.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { maxBlockIntervalMs } from './heartbeat-ingest.ts';
import { loadWitnesses } from './load-witnesses.ts';

/**
 * A restarted chain, such as a testnet, stays below its old height and would count as halted forever. This resets the
 * height to the one that its nodes agree on. If the chain merely lost its highest nodes, halt detection is delayed once.
 * @returns how many chains were reset
 */
export async function rewindRestartedChains(
  db: Db,
  evaluators: ChainEvaluators,
  log: Logger,
  now: Date,
): Promise<number> {
  const standing = await db
    .selectFrom('chain_heights')
    .select(['chain_profile_id as chain', 'best_height as bestHeight', 'grew_at'])
    .where('grew_at', '<', new Date(now.getTime() - RESTARTED_AFTER_MS))
    .execute();
  const witnesses = await loadWitnesses(
    db,
    standing.map(({ chain }) => chain),
    now,
  );
  let reset = 0;
  for (const { chain, bestHeight, grew_at } of standing) {
    const nodes = [...(witnesses.get(chain)?.values() ?? [])];
    const clock = { now: now.getTime(), maxBlockIntervalMs: maxBlockIntervalMs(await evaluators.of(chain)) };
    const agreed = restartedAt({ bestHeight, grewAt: grew_at.getTime() }, nodes, clock);
    if (agreed === null) continue;
    await db
      .updateTable('chain_heights')
      .set({ best_height: agreed.height, confirmed: agreed.isConfirmed, grew_at: now })
      .where((where) => where.and({ chain_profile_id: chain, best_height: bestHeight }))
      .execute();
    log.warn({ chain_profile_id: chain, height: agreed.height }, 'the nodes are below the known height; resetting it');
    reset += 1;
  }
  return reset;
}
