import { plausibleHeight } from '@hoodcloud/domain/health/height-witnesses';
import { sql } from 'kysely';
import type { Reconciler, Services } from '../feature/feature.ts';
import { reportDisagreements } from '../incidents/disagreements.ts';
import { OFFLINE_AFTER_MS } from '../nodes/liveness.ts';

/** The first node across a fork is ahead of the others until they have started and caught up. */
const LASTS_MS = 60_000;

/** Reports nodes that stay far ahead of their chain's height. Those behind it show as syncing or stalled. */
export function heightDisagreements({ db }: Pick<Services, 'db'>): Reconciler {
  let aheadSince = new Map<string, number>();
  let startedAt: number | undefined;
  return {
    name: 'height-disagreements',
    intervalMs: 10_000,
    run: async (at) => {
      const now = at.getTime();
      const { rows } = await sql<{ nodeId: string; node: string; height: number; chain: number; ms: number | null }>`
        select n.id as "nodeId", n.name as node, n.height, h.best_height as chain, h.block_interval_ms as ms
          from nodes n join chain_heights h using (chain_profile_id)
         where n.height > h.best_height + 1 and n.removed_at is null
           and n.last_heartbeat_at > ${new Date(now - OFFLINE_AFTER_MS)}`.execute(db);
      const ahead = rows.filter(({ height, chain, ms }) => height > plausibleHeight(chain, ms));
      aheadSince = new Map(ahead.map(({ nodeId }) => [nodeId, aheadSince.get(nodeId) ?? now]));
      // A new leader does not know yet what lasts, and must not resolve the open incidents.
      startedAt ??= now;
      if (now - startedAt < LASTS_MS) return 0;
      const lasting = ahead
        .filter(({ nodeId }) => now - (aheadSince.get(nodeId) ?? now) >= LASTS_MS)
        .map(({ nodeId, node, height, chain }) => ({ nodeId, node, claim: `height ${height} instead of ${chain}` }));
      return db.transaction().execute((tx) => reportDisagreements(tx, 'height', lasting));
    },
  };
}
