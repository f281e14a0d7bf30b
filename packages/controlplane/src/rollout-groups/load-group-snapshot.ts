import type {
  ComponentRolloutFacts,
  GateNodeFacts,
  GroupComponentFacts,
  GroupSnapshot,
} from '@hoodcloud/domain/group/group-snapshot';
import { MAX_NAMED_NODES, messageOf } from '@hoodcloud/domain/reasons/reasons';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { rolloutConditions } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import { leftOnlySilentNodes } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { type EffectiveControls, effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import type { RolloutGroupControl } from '@hoodcloud/domain/state/rollout-group-control';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../db/database.ts';
import { storedReason } from '../http/views.ts';
import { isOnline, silenceCountsFrom } from '../nodes/liveness.ts';
import { type OutcomeRow, outcomeFacts, selectOutcomes } from '../rollouts/read/outcome-facts.ts';
import { loadNodeFacts } from '../rollouts/snapshot/load-node-facts.ts';
import { loadControls } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { newerRolloutOf } from '../rollouts/store/newer-rollouts.ts';
import { isLeader, type RolloutRow } from '../rollouts/store/rollout-row.ts';
import { type GroupRow, storedComponents } from './group-row.ts';

/**
 * Loads the input of `decideGroup` and `groupControlVerdict`. If the decision is written in a transaction, load the
 * snapshot in the same one.
 * @param now epoch milliseconds
 */
export async function loadGroupSnapshot(db: Db, group: GroupRow, now: number): Promise<GroupSnapshot> {
  return {
    group: {
      id: group.id,
      status: group.status,
      statusReason: storedReason(group.status_reason, group.status_reason_params),
      statusChangedAt: group.status_changed_at.getTime(),
      direction: group.direction,
      rollbackBeganAt: group.rollback_began_at?.getTime() ?? null,
      failurePolicy: group.failure_policy,
      gateTimeoutMs: group.gate_timeout_ms,
      stage: group.stage,
      hostByHost: group.host_by_host,
      deadline: group.deadline?.getTime() ?? null,
    },
    components: await loadComponents(db, group, now),
    controls: await loadGroupControls(db, group.id),
    silenceCountsFrom: await silenceCountsFrom(db, new Date(now)),
  };
}

/** The rollouts of the components that have started or been queued, by component index. */
export async function componentRollouts(db: Db, groupId: string): Promise<Map<number, OutcomeRow>> {
  const rows = await selectOutcomes(db).where('group_id', '=', groupId).execute();
  return new Map(rows.map((row) => [row.component_index, row]));
}

async function loadComponents(db: Db, group: GroupRow, now: number): Promise<GroupComponentFacts[]> {
  const all = await componentRollouts(db, group.id);
  // To the group's rules, a component that was only staged has not started.
  const rollouts = new Map([...all].filter(([, row]) => !(group.stage || row.leader_id) || row.started_at !== null));
  // The gate checks only the most recently started component.
  const last = Math.max(...rollouts.keys());
  const components: GroupComponentFacts[] = [];
  for (const { component_index: index, binary_name: binaryName } of storedComponents(group.component_order)) {
    const row = rollouts.get(index);
    const gateNodes = row && index === last && row.status === 'completed' ? await loadGateNodes(db, row, now) : [];
    components.push({ index, binaryName, rollout: row ? await rolloutFacts(db, row) : null, gateNodes });
  }
  return components;
}

async function rolloutFacts(db: Db, row: OutcomeRow): Promise<ComponentRolloutFacts> {
  const controls = effectiveControls(await loadControls(db, row.id));
  const statusChangedAt = row.status_changed_at.getTime();
  const ended = isEndedRollout(row.status);
  const stored = storedReason(row.status_reason, row.status_reason_params);
  const result = rolloutConditions(outcomeFacts(row)).Succeeded.reason;
  const exceptions = result?.code === 'upgrade_regressed' ? messageOf(result) : result?.params.detail;
  const isIncomplete = row.status === 'failed' && stored?.code === 'rollback_incomplete';
  return {
    id: row.id,
    status: row.status,
    why: stored?.sentence ?? row.status,
    statusChangedAt,
    direction: row.direction,
    succeededNodes: row.succeeded_nodes,
    ...(exceptions !== undefined && { exceptions: String(exceptions) }),
    ...(isIncomplete && { leftOnlySilentNodes: leftOnlySilentNodes(await loadNodeFacts(db, row.id)) }),
    ...(row.failed_nodes > 0 && { failedHealthCheck: await hasFailedHealthCheck(db, row.id) }),
    ...(ended && (row.leader_id === null || isLeader(row)) && { unsettledHosts: await unsettledHosts(db, row.id) }),
    pauseRequestedAt: row.status === 'running' ? (controls.pause?.createdAt ?? null) : null,
    resumeRequested: row.status === 'paused' && (controls.resume?.createdAt ?? 0) >= statusChangedAt,
    cancelRequested: !ended && controls.cancel !== null,
    rollbackRequested: isRollbackDue(row, controls),
    newerRolloutId: await newerRolloutOf(db, row.id),
  };
}

async function hasFailedHealthCheck(db: Db, rolloutId: string): Promise<boolean> {
  const failed = db.selectFrom('rollout_nodes').select('id').where('rollout_id', '=', rolloutId);
  return (await failed.where('status_reason', '=', 'health_failed').limit(1).execute()).length > 0;
}

/** Of the rollout and of those that it leads. */
async function unsettledHosts(db: Db, rolloutId: string): Promise<string[]> {
  const rows = await db
    .selectFrom('rollouts as r')
    .innerJoin('rollout_nodes as rn', 'rn.rollout_id', 'r.id')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .select('n.name')
    .distinct()
    .where((eb) => eb('r.id', '=', rolloutId).or('r.leader_id', '=', rolloutId))
    .where((eb) =>
      eb('rn.upgrade_phase', '=', 'FAILED_ROLLBACK').or('rn.status_reason', 'in', [
        'agent_unreachable',
        'health_check_abandoned',
        'outcome_unknown',
      ]),
    )
    .orderBy('n.name')
    .limit(MAX_NAMED_NODES)
    .execute();
  return rows.map(({ name }) => name);
}

/** The same rule by which `decideNext` begins a rollback. */
function isRollbackDue(row: RolloutRow, { rollback }: EffectiveControls): boolean {
  if (rollback === null) return false;
  if (row.direction === 'upgrade') return true;
  return isEndedRollout(row.status) && rollback.createdAt > row.status_changed_at.getTime();
}

/** The nodes that the component upgraded, as their last heartbeats show them. */
async function loadGateNodes(db: Db, rollout: RolloutRow, now: number): Promise<GateNodeFacts[]> {
  const rows = await db
    .selectFrom('rollout_nodes as r')
    .innerJoin('nodes as n', 'n.id', 'r.node_id')
    .leftJoin('node_components as c', (join) =>
      join.onRef('c.node_id', '=', 'n.id').on('c.binary_name', '=', rollout.binary_name),
    )
    .select(['n.id', 'n.state', 'n.last_heartbeat_at', 'n.quarantined_at', 'r.left_stopped', 'c.active'])
    .select(['r.running_checksum as wanted', 'c.running_checksum as running'])
    .where('r.rollout_id', '=', rollout.id)
    .where('r.status', '=', 'succeeded')
    .orderBy('n.name')
    .execute();
  return rows.map((row) => ({
    nodeId: row.id,
    state: row.state,
    online: isOnline(row.last_heartbeat_at, new Date(now)),
    lastHeartbeatAt: row.last_heartbeat_at?.getTime() ?? null,
    quarantined: row.quarantined_at !== null,
    runsTarget: row.active === true && sameDigest(row.running, row.wanted),
    leftStopped: row.left_stopped,
  }));
}

function sameDigest(running: string | null, wanted: string | null): boolean {
  return running !== null && wanted !== null && bareSha256(running) === bareSha256(wanted);
}

/** All controls of a group, oldest first. */
export async function loadGroupControls(db: Db, groupId: string): Promise<RolloutGroupControl[]> {
  const rows = await db
    .selectFrom('rollout_group_controls')
    .selectAll()
    .where('group_id', '=', groupId)
    .orderBy('seq')
    .execute();
  return rows.map((row) => ({
    id: row.id,
    kind: row.kind,
    actor: row.actor,
    reason: row.reason,
    createdAt: row.created_at.getTime(),
    componentIndex: row.component_index,
  }));
}
