import type { RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { groupControlVerdict, skippableComponent } from '@hoodcloud/domain/group/group-control-verdict';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { RolloutGroupControlKind } from '@hoodcloud/domain/state/rollout-group-control';
import type { Db } from '../db/database.ts';
import { databaseNow } from '../db/database-clock.ts';
import { appendEvent } from '../events/append-event.ts';
import { acceptRollbackRisk } from '../rollouts/control/rollback-nodes.ts';
import { lockRollout } from '../rollouts/store/rollout-row.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { type GroupSignal, wakeGroup } from '../temporal/temporal-outbox.ts';
import { GroupControlRefusedError } from './group-errors.ts';
import { type GroupRow, lockGroup } from './group-row.ts';
import { transitionGroup, turnGroupRound } from './group-transition.ts';
import { componentRollouts, loadGroupSnapshot } from './load-group-snapshot.ts';
import { queueComponents } from './queued-components.ts';
import { refuseGroupWithoutTargets } from './start-group.ts';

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
 * @throws GroupControlRefusedError when it is not allowed now; NoEligibleNodesError for a start or stage without eligible nodes;
 * RolloutActiveError for a rollback of a finished group whose chain has another owner
 */
export async function requestGroupControl(tx: Db, sources: TargetSources, order: GroupControlCall): Promise<void> {
  const group = await lockGroup(tx, order.groupId);
  const now = await databaseNow(tx);
  const snapshot = await loadGroupSnapshot(tx, group, now);
  const verdict = groupControlVerdict(order.kind, snapshot, order.componentIndex ?? null);
  if (!verdict.legal) throw new GroupControlRefusedError(order.kind, verdict);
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
export interface StoredGroupControl {
  readonly id?: string;
  readonly groupId: string;
  readonly kind: RolloutGroupControlKind;
  readonly componentIndex: number | null;
  readonly actor: string;
  readonly reason?: string | undefined;
  /** For `rollback`. */
  readonly terms?: RollbackRequest;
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
