import { messageOf, type Reason, reason } from '../reasons/reasons.ts';
import { ROLLOUT_GROUP_TRANSITIONS } from '../state/rollout-group-status.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import { canTransition } from '../state/transition.ts';
import { decideGroupUpgrade } from './decide-group-upgrade.ts';
import {
  exceptionsOf,
  type GroupContext,
  groupContext,
  groupControlReason,
  obeyPause,
  obeyResume,
  passOn,
  type StartedComponent,
  steer,
  waitFor,
} from './group-context.ts';
import { type ComponentCommand, GROUP_ACTOR, type GroupDecision } from './group-decision.ts';
import { type GroupSnapshot, isEndedGroup } from './group-snapshot.ts';

/** Finishes a canceled group once its active component has finished. No later component starts. */
function cancel(context: GroupContext): GroupDecision {
  const { snapshot, controls, active } = context;
  const why = groupControlReason('canceled_by_operator', controls.cancel);
  // A rollback that was requested for a finished component and has not started is canceled too.
  const open = active ?? snapshot.components.find(({ rollout }) => rollout?.rollbackRequested) ?? null;
  if (open === null || controls.cancel === null) return { kind: 'finish', status: 'canceled', reason: why };
  const canceling = reason('component_canceling', { binary: open.binaryName });
  if (open.rollout?.cancelRequested) return waitFor(context, canceling);
  return steer(context, passOn(open, 'cancel', controls.cancel), canceling);
}

function decidePending({ controls: { start, stage }, now }: GroupContext): GroupDecision {
  if (start === null) {
    const why = stage === null ? reason('not_started') : reason('group_staged', { actor: stage.actor });
    return { kind: 'wait', status: 'pending', until: null, reasons: [why] };
  }
  const reasons = [reason('started_by_operator', { actor: start.actor })];
  return { kind: 'wait', status: 'running', until: now, reasons };
}

/** A paused group with nothing left to do passes through `running`, because it cannot complete from `paused`. */
function throughRunning(context: GroupContext, decision: GroupDecision): GroupDecision {
  const { status } = context.snapshot.group;
  if (decision.kind !== 'finish' || canTransition(ROLLOUT_GROUP_TRANSITIONS, status, decision.status)) return decision;
  return { kind: 'wait', status: 'running', until: context.now, reasons: [decision.reason] };
}

/**
 * What a rollout group does next, from its rows alone. Pure: the same snapshot and time always give the same decision.
 * The caller applies it in the transaction that read the snapshot: it inserts a component's rollout, stores a control
 * for one, starts the group's rollback or finishes the group. `wait` with `until` equal to now means: write the status
 * and decide again.
 * @param now epoch milliseconds
 */
export function decideGroup(snapshot: GroupSnapshot, now: number): GroupDecision {
  const context = groupContext(snapshot, now);
  const { status, statusReason, direction } = snapshot.group;
  if (isEndedGroup(status)) {
    const why = statusReason ?? reason('internal_error', { error: 'no reason was recorded' });
    return { kind: 'finish', status, reason: why };
  }
  if (context.controls.cancel) return cancel(context);
  if (status === 'pending') return decidePending(context);
  const decide = direction === 'rollback' ? decideGroupRollback : decideGroupUpgrade;
  return throughRunning(context, decide(context));
}

/** Why the group is rolling back: an operator requested it, or the failure policy did. */
function rollbackReason({ snapshot, controls }: GroupContext): Reason {
  if (controls.rollback) return groupControlReason('rollback_by_operator', controls.rollback);
  return snapshot.group.statusReason ?? reason('internal_error', { error: 'no reason was recorded' });
}

function backwards(context: GroupContext, component: StartedComponent): ComponentCommand {
  const actor = context.controls.rollback?.actor ?? GROUP_ACTOR;
  return { componentIndex: component.index, control: 'rollback', actor, why: messageOf(rollbackReason(context)) };
}

/** Whether the component's rollback, during this rollback of the group, finished without restoring every node. */
function endedIncomplete({ snapshot }: GroupContext, { rollout }: StartedComponent): boolean {
  const since = snapshot.group.rollbackBeganAt ?? 0;
  const inThisTurn = rollout.direction === 'rollback' && rollout.statusChangedAt >= since;
  return inThisTurn && (rollout.status === 'failed' || rollout.status === 'canceled');
}

/** The next step to roll the component back; null when there is none. */
function bringBack(context: GroupContext, component: StartedComponent): GroupDecision | null {
  const { rollout, binaryName: binary } = component;
  const goingBack = reason('component_rolling_back', { binary });
  if (!isEndedRollout(rollout.status) && rollout.direction === 'rollback') {
    return obeyResume(context, component) ?? waitFor(context, goingBack, 'running');
  }
  if (rollout.rollbackRequested) return waitFor(context, goingBack, 'running');
  // A running rollout has nodes in flight that may still succeed. It waits for them and rolls them back itself.
  if (!isEndedRollout(rollout.status)) return steer(context, backwards(context, component), goingBack, 'running');
  if (endedIncomplete(context, component)) {
    if (context.snapshot.group.hostByHost) {
      return { kind: 'finish', status: 'failed', reason: reason('hosts_not_rolled_back', { why: rollout.why }) };
    }
    if (rollout.leftOnlySilentNodes) return null;
    const why = reason('group_rollback_incomplete', { binary, why: rollout.why });
    return { kind: 'finish', status: 'failed', reason: why };
  }
  if (rollout.status === 'rolled_back' || rollout.succeededNodes === 0) return null;
  return steer(context, backwards(context, component), goingBack, 'running');
}

/**
 * The next step of a group rollback: first the failed component, then the upgraded ones in reverse order, one at a
 * time. If a component cannot be fully rolled back, the group stops, because it depends on the earlier components.
 * Unreachable hosts are the exception: they keep the earlier components, and the other nodes continue.
 */
function decideGroupRollback(context: GroupContext): GroupDecision {
  const paused = obeyPause(context);
  if (paused) return paused;
  const begun = context.snapshot.components.filter(
    (component): component is StartedComponent => component.rollout !== null,
  );
  for (const component of begun.toReversed()) {
    const decision = bringBack(context, component);
    if (decision) return decision;
  }
  const incomplete = begun.findLast(({ rollout }) => rollout.leftOnlySilentNodes);
  if (incomplete) {
    const params = { binary: incomplete.binaryName, where: 'on those nodes', why: incomplete.rollout.why };
    return { kind: 'finish', status: 'failed', reason: reason('group_rollback_incomplete', params) };
  }
  const unsettled = [...new Set(begun.flatMap(({ rollout }) => rollout.unsettledHosts ?? []))];
  if (unsettled.length > 0) {
    const why = `The upgrade was not undone on ${unsettled.join(', ')}. Check which versions run there.`;
    return { kind: 'finish', status: 'failed', reason: reason('hosts_not_rolled_back', { why }) };
  }
  const cause = rollbackReason(context);
  const failure = context.controls.rollback === null && { after_failure: cause.code };
  const detail = begun.flatMap((one) => (one.rollout.status === 'rolled_back' ? exceptionsOf(one) : [])).join(' ');
  const why = reason('group_rolled_back', { why: messageOf(cause), ...failure, ...(detail !== '' && { detail }) });
  return { kind: 'finish', status: 'rolled_back', reason: why };
}
