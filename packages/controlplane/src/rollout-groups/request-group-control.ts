import type { RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { groupControlVerdict, skippableComponent } from '@hoodcloud/domain/group/group-control-verdict';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { RolloutGroupControlKind } from '@hoodcloud/domain/state/rollout-group-control';
import { type Db, databaseNow } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import { acceptRollbackRisk } from '../rollouts/control/rollback-nodes.ts';
import { targetSpecOf } from '../rollouts/create/survey-fleet.ts';
import { ControlRefusedError } from '../rollouts/store/rollout-errors.ts';
import { lockRollout } from '../rollouts/store/rollout-row.ts';
import { refuseWithoutTargets, type TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { type GroupSignal, wakeGroup } from '../temporal/temporal-outbox.ts';
import type { SignalledGroupControl } from '../workflows/activity-types.ts';
import { type GroupRow, lockGroup, storedComponents } from './group-row.ts';
import { transitionGroup, turnGroupRound } from './group-transition.ts';
import { componentRollouts, loadGroupSnapshot } from './load-group-snapshot.ts';
import { queueComponents } from './queued-components.ts';

export interface GroupControlCall {
  readonly groupId: string;
  readonly kind: RolloutGroupControlKind;
  /** For `skip`; defaults to the current component. */
  readonly componentIndex?: number | undefined;
  readonly actor: string;
  readonly reason?: string | undefined;
  /** For `rollback`. */
  readonly terms?: RollbackRequest;
}

/** The signal for each control; `wake` where the specification defines none. */
const SIGNALS: Readonly<Record<RolloutGroupControlKind, GroupSignal>> = {
  stage: 'wake',
  start: 'wake',
  pause: 'pause',
  resume: 'resume',
  cancel: 'cancel',
  rollback: 'rollback',
  skip: 'skip',
};

/**
 * Validates an operator's control against the current rows, stores it, applies its immediate effects and queues the
 * Temporal signal, all in the caller's transaction.
 * @throws ControlRefusedError when it is not allowed now; FieldsError for a start or stage without eligible nodes;
 * RolloutActiveError for a rollback of a finished group whose chain has another owner
 */
export async function requestGroupControl(tx: Db, sources: TargetSources, order: GroupControlCall): Promise<void> {
  const group = await lockGroup(tx, order.groupId);
  const now = await databaseNow(tx);
  const snapshot = await loadGroupSnapshot(tx, group, now);
  const verdict = groupControlVerdict(order.kind, snapshot, order.componentIndex ?? null);
  if (!verdict.legal) throw new ControlRefusedError(order.kind, verdict);
  if (order.kind === 'start' || order.kind === 'stage') {
    await refuseGroupWithoutTargets(tx, sources, group, now);
    if (group.stage || group.host_by_host) await queueComponents(tx, sources, group);
  }
  if (order.kind === 'rollback') {
    const rollouts = [...(await componentRollouts(tx, group.id))].sort(([a], [b]) => a - b);
    for (const [, { id }] of rollouts)
      await acceptRollbackRisk(tx, sources.chains, await lockRollout(tx, id), order.terms);
  }
  const componentIndex = order.kind === 'skip' ? (order.componentIndex ?? skippableComponent(snapshot)) : null;
  await storeGroupControl(tx, { ...order, componentIndex });
  await applyAtOnce(tx, order, group);
  await wakeGroup(tx, group.id, SIGNALS[order.kind]);
}

/** A control to store. `id` is set when it came from a signal sent directly to the workflow. */
export interface StoredGroupControl extends Omit<GroupControlCall, 'componentIndex'> {
  readonly id?: string;
  readonly componentIndex: number | null;
}

/** Stores a control with its event. @returns false when the id is stored already */
export async function storeGroupControl(tx: Db, control: StoredGroupControl): Promise<boolean> {
  const stored = await tx
    .insertInto('rollout_group_controls')
    .values({
      ...(control.id !== undefined && { id: control.id }),
      group_id: control.groupId,
      kind: control.kind,
      component_index: control.componentIndex,
      actor: control.actor,
      reason: control.reason ?? null,
    })
    .onConflict((conflict) => conflict.column('id').doNothing())
    .returning('id')
    .executeTakeFirst();
  if (!stored) return false;
  // The last decision predates this control. Clear it, so that the API stops showing a stale reason to wait.
  await tx.updateTable('rollout_groups').set({ last_decision: null }).where('id', '=', control.groupId).execute();
  await appendEvent(tx, {
    kind: 'group_control_ordered',
    subjectType: 'rollout_group',
    subjectId: control.groupId,
    actor: control.actor,
    data: {
      ...control.terms,
      control: control.kind,
      component_index: control.componentIndex,
      reason: control.reason ?? null,
    },
  });
  return true;
}

/** Applies a control's immediate effects. Other controls only make the workflow re-evaluate. */
export async function applyAtOnce(
  tx: Db,
  order: Pick<StoredGroupControl, 'kind' | 'actor' | 'reason'>,
  group: GroupRow,
): Promise<GroupRow> {
  const { kind, actor } = order;
  if (kind === 'start') {
    return transitionGroup(tx, group, 'running', reason('started_by_operator', { actor }), actor);
  }
  if (kind === 'rollback') {
    const why = reason('rollback_by_operator', { actor, why: order.reason ?? 'no reason given' });
    return turnGroupRound(tx, group, why, actor);
  }
  return group;
}

/**
 * Rejects a start if the first component has no eligible node. Later components are evaluated when their turn comes,
 * because they may depend on the earlier ones, unless the group goes host by host.
 * @throws FieldsError with each node's reason
 */
async function refuseGroupWithoutTargets(db: Db, sources: TargetSources, group: GroupRow, now: number): Promise<void> {
  const [first, ...later] = storedComponents(group.component_order);
  if (!first) throw new Error(`group ${group.id} has no component`);
  const followers = group.host_by_host ? later.map(({ draft }) => targetSpecOf(draft, group.id)) : [];
  await refuseWithoutTargets(db, sources, { ...targetSpecOf(first.draft, group.id), followers }, now);
}

const ACTOR = 'signal:temporal';

/**
 * Stores control signals that were sent directly to the group's workflow, so that they apply like any other control.
 * The id is assigned when the signal arrives, so a retried activity stores no duplicates. A signal that is not allowed
 * now is dropped, since there is no caller to return 409 to.
 * @returns the updated group
 */
export async function storeSignalledGroupControls(
  db: Db,
  group: GroupRow,
  controls: readonly SignalledGroupControl[],
  now: number,
): Promise<GroupRow> {
  let row = group;
  for (const { id, kind } of controls) {
    const snapshot = await loadGroupSnapshot(db, row, now);
    if (!groupControlVerdict(kind, snapshot).legal) continue;
    const control = {
      id,
      groupId: group.id,
      kind,
      componentIndex: kind === 'skip' ? skippableComponent(snapshot) : null,
      actor: ACTOR,
      reason: 'sent directly to the Temporal workflow',
    };
    if (await storeGroupControl(db, control)) row = await applyAtOnce(db, control, row);
  }
  return row;
}
