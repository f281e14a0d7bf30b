import type { StagingNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import type { Db } from '../../db/database.ts';
import { isOnline } from '../../nodes/liveness.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

/**
 * The nodes that the components queued behind a rollout are staging.
 * @param isTrusted a component that fails a trust rule is not staged, so waiting for it would never end
 */
export async function loadLaterStaging(
  db: Db,
  rollout: RolloutRow,
  now: Date,
  isTrusted: (component: RolloutRow) => Promise<boolean>,
): Promise<StagingNodeFacts[]> {
  if (rollout.group_id === null || !rollout.stage || rollout.status === 'pending') return [];
  const queued = await db
    .selectFrom('rollouts')
    .selectAll()
    .where('group_id', '=', rollout.group_id)
    .where('id', '<>', rollout.id)
    .where((eb) => eb('status', '=', 'pending').or('leader_id', '=', rollout.id))
    .execute();
  const staged: string[] = [];
  for (const component of queued) if (await isTrusted(component)) staged.push(component.id);
  if (staged.length === 0) return [];
  const rows = await db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .select(['rn.stage_state', 'n.last_heartbeat_at'])
    .where('rn.rollout_id', 'in', staged)
    .where('rn.status', '=', 'pending')
    .execute();
  return rows.map((row) => ({ stageState: row.stage_state, online: isOnline(row.last_heartbeat_at, now) }));
}
