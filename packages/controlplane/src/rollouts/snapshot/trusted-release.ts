import { isTrusted } from '@hoodcloud/domain/rollout/gates/trust';
import type { Db } from '../../db/database.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { type ChainLimits, loadOverrides, loadTrustOf } from './load-rollout-snapshot.ts';

/**
 * Whether the release may be sent to hosts. Staging downloads and test-runs it there, so staging waits for the same
 * trust rules as the first start (the `trust` gate).
 */
export async function isTrustedRelease(db: Db, chains: ChainLimits, rollout: RolloutRow, now: Date): Promise<boolean> {
  const facts = await loadTrustOf(db, rollout, chains);
  if (facts === null) return true;
  const begun = await db
    .selectFrom('rollout_nodes')
    .select('id')
    .where('rollout_id', '=', rollout.leader_id ?? rollout.id)
    .where('attempt_count', '>', 0)
    .limit(1)
    .executeTakeFirst();
  return begun !== undefined || isTrusted(facts, await loadOverrides(db, rollout.id), now.getTime());
}
