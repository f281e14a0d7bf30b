import { medianOf } from '@hoodcloud/domain/health/agreement';
import type { PeerHeights } from '@hoodcloud/domain/health/health-input';
import { agreedHeight, type WitnessClock } from '@hoodcloud/domain/health/height-witnesses';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadWitnesses } from './load-witnesses.ts';

/**
 * The heights that the online nodes of a rollout's chain agree on; null when none reports one. The untouched nodes are
 * also asked apart, because a release that stalls every node that gets it must not outvote them.
 */
export async function loadPeerHeights(
  db: Db,
  { rolloutId, chainProfileId: chain }: { readonly rolloutId: string; readonly chainProfileId: string },
  clock: WitnessClock,
): Promise<PeerHeights | null> {
  const load = async (only = sql`true`) => [
    ...((await loadWitnesses(db, [chain], new Date(clock.now), only)).get(chain)?.values() ?? []),
  ];
  const ofAll = agreedHeight(await load(), clock);
  if (ofAll === null) return null;
  const untouched = await load(sql`n.application_health in ('ok', 'degraded') and not exists (
    select from rollout_nodes rn where rn.rollout_id = ${rolloutId} and rn.node_id = n.id and rn.attempt_count > 0)`);
  const untouchedHeight = agreedHeight(untouched, clock)?.height ?? null;
  const atHead = untouched.filter(({ height }) => height >= (untouchedHeight ?? 0));
  return {
    bestHeight: Math.max(ofAll.height, untouchedHeight ?? 0),
    untouchedHeight,
    untouchedGrewAt: medianOf(atHead.map(({ grewAt }) => grewAt)),
  };
}
