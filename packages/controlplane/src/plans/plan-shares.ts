import type { PlanShareView, RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { largestShares, ZONE_LABEL } from '@hoodcloud/domain/plan/plan-share';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { RolloutDraft } from '../rollouts/create/rollout-draft.ts';
import { selectTargets } from '../rollouts/targets/target-groups.ts';

const ZONE = sql<string | null>`n.labels ->> ${ZONE_LABEL}`;

/** How much of the fleet and of each zone is down at once, from the nodes' labels. */
export async function planShares(
  db: Db,
  { request, upgrade }: RolloutDraft,
  batches: RolloutPlanView['batches'],
): Promise<PlanShareView[]> {
  const fleet = await selectTargets(db, { ...request, binary_name: upgrade.binary_name ?? '', node_ids: null })
    .select([
      sql<number>`count(*)`.as('nodes'),
      sql<
        [id: string, zone: string][] | null
      >`json_agg(json_build_array(n.id, ${ZONE})) filter (where ${ZONE} is not null)`.as('zones'),
    ])
    .executeTakeFirstOrThrow();
  const zones = new Map(fleet.zones);
  const nodesByZone = new Map<string, number>();
  for (const zone of zones.values()) nodesByZone.set(zone, (nodesByZone.get(zone) ?? 0) + 1);
  const shares = largestShares({
    batches: batches.map(({ nodes }) => nodes.map(({ node_id }) => zones.get(node_id) ?? null)),
    maxInFlight: request.max_in_flight ?? null,
    nodes: fleet.nodes,
    nodesByZone,
  });
  return shares.map(({ zone, batchIndex, down, of }) => ({
    measure: 'nodes',
    zone,
    batch_index: batchIndex,
    down,
    total: of,
  }));
}
