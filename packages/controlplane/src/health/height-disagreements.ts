import { plausibleHeight } from '@hoodcloud/domain/health/height-witnesses';
import { sql } from 'kysely';
import type { Reconciler, Services } from '../feature/feature.ts';
import { disagreementFinding, disagreementsAbout } from '../incidents/disagreements.ts';
import { onlineAt } from '../nodes/liveness.ts';

/** The first node across a fork is ahead of the others until they have started and caught up. */
const LASTS_MS = 60_000;

type Row = { nodeId: string; node: string; height: number; chain: number; ms: number | null; online: boolean };

/** Reports nodes that stay far ahead of their chain's height. Those behind it show as syncing or stalled. */
export function heightDisagreements({ db }: Pick<Services, 'db'>): Reconciler {
  const incidents = disagreementsAbout('height');
  return {
    name: 'height-disagreements',
    intervalMs: 10_000,
    run: async (now) => {
      const { rows } = await sql<Row>`
        select n.id as "nodeId", n.name as node, n.height, h.best_height as chain, h.block_interval_ms as ms,
               ${onlineAt(now)} as online
          from nodes n join chain_heights h using (chain_profile_id)
         where n.height > h.best_height + 1 and n.removed_at is null`.execute(db);
      const findings = rows
        .filter(({ height, chain, ms }) => height > plausibleHeight(chain, ms))
        .map(({ nodeId, node, height, chain, online }) => ({
          ...disagreementFinding('height', { nodeId, node, claim: `height ${height} instead of ${chain}` }),
          lastsMs: LASTS_MS,
          isExcused: !online,
        }));
      return incidents.update(db, findings, now);
    },
  };
}
