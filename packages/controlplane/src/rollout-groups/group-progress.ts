import { randomUUID } from 'node:crypto';
import { decideGroup } from '@hoodcloud/domain/group/decide-group';
import { GROUP_ACTOR, type GroupDecision } from '@hoodcloud/domain/group/group-decision';
import type { GroupSnapshot } from '@hoodcloud/domain/group/group-snapshot';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { type Database, type Db, databaseNow, json } from '../db/database.ts';
import { requestForGroup } from '../rollouts/control/request-control.ts';
import {
  isCovered,
  loadRollbackNodes,
  type RollbackNode,
  riskToAcknowledge,
} from '../rollouts/control/rollback-nodes.ts';
import { beginComponent, beginQueuedComponent } from '../rollouts/create/begin-component.ts';
import { actorOf } from '../rollouts/progress/rollout-progress.ts';
import { nameNodesOf } from '../rollouts/store/name-nodes.ts';
import { writeRestores } from '../rollouts/store/request-rollbacks.ts';
import { lockRollout } from '../rollouts/store/rollout-row.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { retryableOnly } from '../temporal/activity-errors.ts';
import type { GroupActivities, GroupAnswer, SignalledGroupControl } from '../workflows/activity-types.ts';
import { type GroupRow, lockGroup, storedComponents } from './group-row.ts';
import { transitionGroup, turnGroupRound } from './group-transition.ts';
import { componentRollouts, loadGroupSnapshot } from './load-group-snapshot.ts';
import { cancelUnneededComponents } from './queued-components.ts';
import { storeSignalledGroupControls } from './request-group-control.ts';

/** A gate that polls must not be evaluated without a pause when the database is slow. */
const LEAST_REST_MS = 250;

/**
 * `UpdateGroupProgress`, the evaluation step of the group's workflow: takes a snapshot, calls `decideGroup` and applies
 * the decision in one transaction. A retry after a crash sees its own writes and returns the same result.
 */
export async function updateGroupProgress(
  db: Database,
  sources: Pick<TargetSources, 'chains'>,
  groupId: string,
  controlsByHand: readonly SignalledGroupControl[],
): Promise<GroupAnswer> {
  return db.transaction().execute(async (tx) => {
    const locked = await lockGroup(tx, groupId);
    const now = await databaseNow(tx);
    const group = await storeSignalledGroupControls(tx, locked, controlsByHand, now);
    const snapshot = await loadGroupSnapshot(tx, group, now);
    const decision = await nameNodesOf(tx, await decideWithRisk(tx, sources, snapshot, now));
    const moved = await applyStatus(tx, group, decision, snapshot);
    await rememberDecision(tx, group.id, decision, now);
    if (moved.stage || moved.host_by_host) await cancelUnneededComponents(tx, sources, moved, snapshot);
    return obey(tx, sources, moved, decision, now);
  });
}

/** A rollback by the failure policy is checked like an operator's, and holds the agents to the same terms. */
async function decideWithRisk(
  tx: Db,
  { chains }: Pick<TargetSources, 'chains'>,
  snapshot: GroupSnapshot,
  now: number,
): Promise<GroupDecision> {
  const decision = decideGroup(snapshot, now);
  if (decision.kind !== 'roll_back') return decision;
  const accepted: RollbackNode[][] = [];
  for (const [, { id }] of [...(await componentRollouts(tx, snapshot.group.id))].sort(([a], [b]) => a - b)) {
    const rollout = await lockRollout(tx, id);
    const nodes = (await loadRollbackNodes(tx, chains, rollout)).filter(isCovered);
    const rollbackRisk = riskToAcknowledge(rollout, nodes);
    if (rollbackRisk !== null) return decideGroup({ ...snapshot, rollbackRisk }, now);
    accepted.push(nodes);
  }
  await writeRestores(tx, accepted.flat());
  return decision;
}

/** Writes the decision's status if it differs from the row's. */
async function applyStatus(
  db: Db,
  group: GroupRow,
  decision: GroupDecision,
  snapshot: GroupSnapshot,
): Promise<GroupRow> {
  if (decision.kind === 'roll_back')
    return turnGroupRound(db, group, decision.reason, actorOf(decision.reason, GROUP_ACTOR));
  if (decision.status === group.status) return group;
  const ends = decision.kind === 'pause' || decision.kind === 'finish';
  const why = ends ? decision.reason : reasonToRun(group, snapshot);
  return transitionGroup(db, group, decision.status, why, actorOf(why, GROUP_ACTOR));
}

/** Attributes a start or resume to the latest control that could have caused it, or else to the group itself. */
function reasonToRun(group: GroupRow, { controls }: GroupSnapshot): Reason {
  const kinds = group.status === 'pending' ? ['start'] : ['resume', 'skip'];
  const control = controls.findLast(({ kind }) => kinds.includes(kind));
  const code = group.status === 'pending' ? 'started_by_operator' : 'resumed_by_operator';
  return reason(code, { actor: control?.actor ?? GROUP_ACTOR });
}

/** Applies the rest of the decision to the database and returns what the workflow must do. */
async function obey(
  db: Db,
  sources: Pick<TargetSources, 'chains'>,
  group: GroupRow,
  decision: GroupDecision,
  now: number,
): Promise<GroupAnswer> {
  switch (decision.kind) {
    case 'start_component': {
      const component = storedComponents(group.component_order).find(
        ({ component_index }) => component_index === decision.componentIndex,
      );
      if (!component) throw new Error(`group ${group.id} has no component ${decision.componentIndex}`);
      const of = { id: group.id, componentIndex: decision.componentIndex };
      const queued = (await componentRollouts(db, group.id)).get(decision.componentIndex);
      const id = queued?.id ?? randomUUID();
      if (queued) await beginQueuedComponent(db, id);
      else await beginComponent(db, component.draft, { id, actor: group.created_by, group: of });
      const { strategy } = component.draft.request;
      const rollout = { id, chain_profile_id: group.chain_profile_id, strategy, group_id: group.id };
      return { kind: 'start_component', rollout };
    }
    case 'steer': {
      const { componentIndex, control, actor, why } = decision.order;
      const rollout = (await componentRollouts(db, group.id)).get(componentIndex);
      if (!rollout) throw new Error(`component ${componentIndex} of group ${group.id} has not begun`);
      await requestForGroup(db, sources, { rolloutId: rollout.id, kind: control, actor, reason: why });
      return { kind: 'wait', forMs: 0 }; // the next evaluation records what the control is waiting for
    }
    case 'roll_back':
      return { kind: 'wait', forMs: 0 };
    case 'wait':
      return { kind: 'wait', forMs: decision.until === null ? null : await timeLeftMs(db, decision.until, now) };
    case 'pause':
      return { kind: 'wait', forMs: null };
    case 'finish':
      return { kind: 'finish', status: decision.status };
  }
}

/** Counted from the end of the evaluation, which takes long in a large group. */
async function timeLeftMs(db: Db, until: number, decidedAt: number): Promise<number> {
  const restMs = Math.min(until - decidedAt, LEAST_REST_MS);
  return Math.max(0, restMs, until - (await databaseNow(db)));
}

async function rememberDecision(db: Db, groupId: string, decision: GroupDecision, now: number): Promise<void> {
  const reasons = 'reasons' in decision ? decision.reasons : [decision.reason];
  const until = decision.kind === 'wait' && decision.until !== null ? new Date(decision.until).toISOString() : null;
  await db
    .updateTable('rollout_groups')
    .set({ last_decision: json({ kind: decision.kind, until, reasons }), updated_at: new Date(now) })
    .where('id', '=', groupId)
    .execute();
}

/** The activity of `RolloutGroupWorkflow`. */
export function groupActivities(db: Database, sources: Pick<TargetSources, 'chains'>): GroupActivities {
  return retryableOnly({
    UpdateGroupProgress: ({ groupId, controlsByHand }) => updateGroupProgress(db, sources, groupId, controlsByHand),
  });
}
