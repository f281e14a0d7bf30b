import type { Db } from '../db/database.ts';
import { targetSpecOf } from '../rollouts/create/survey-fleet.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { refuseWithoutTargets } from '../rollouts/targets/start-targets.ts';
import type { GroupRow } from './group-row.ts';
import { storedComponents } from './stored-component.ts';

/**
 * Rejects a start if the first component has no eligible node. Later components are evaluated when their turn comes,
 * because they may depend on the earlier ones, unless the group goes host by host.
 * @throws NoEligibleNodesError with each node's reason
 */
export async function refuseGroupWithoutTargets(
  db: Db,
  sources: TargetSources,
  group: GroupRow,
  now: number,
): Promise<void> {
  const [first, ...later] = storedComponents(group.component_order);
  if (!first) throw new Error(`group ${group.id} has no component`);
  const followers = group.host_by_host ? later.map(({ draft }) => targetSpecOf(draft, group.id)) : [];
  await refuseWithoutTargets(db, sources, { ...targetSpecOf(first.draft, group.id), followers }, now);
}
