import { type Reason, type ReasonCode, reason } from '../reasons/reasons.ts';
import {
  type EffectiveGroupControls,
  effectiveGroupControls,
  type RolloutGroupControl,
} from '../state/rollout-group-control.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import type { ComponentCommand, GroupDecision } from './group-decision.ts';
import type { ComponentRolloutFacts, GroupComponentFacts, GroupSnapshot } from './group-snapshot.ts';

/** A component whose rollout has been created. */
export interface StartedComponent extends GroupComponentFacts {
  readonly rollout: ComponentRolloutFacts;
}

/** A snapshot plus the derived values that every rule needs, computed once per decision. */
export interface GroupContext {
  readonly snapshot: GroupSnapshot;
  /** Epoch milliseconds. */
  readonly now: number;
  readonly controls: EffectiveGroupControls;
  /** The component whose rollout has not ended; there is at most one. */
  readonly active: StartedComponent | null;
  /** How many components the operator named. */
  readonly componentCount: number;
}

/** To the rules, a group that goes host by host has one component: the first, under the name of all. */
function asOneComponent(snapshot: GroupSnapshot): GroupSnapshot {
  const binaryName = snapshot.components.map((component) => component.binaryName).join(' + ');
  return { ...snapshot, components: snapshot.components.slice(0, 1).map((first) => ({ ...first, binaryName })) };
}

export function groupContext(whole: GroupSnapshot, now: number): GroupContext {
  const snapshot = whole.group.hostByHost ? asOneComponent(whole) : whole;
  const active = snapshot.components.find(
    (component): component is StartedComponent =>
      component.rollout !== null && !isEndedRollout(component.rollout.status),
  );
  const controls = effectiveGroupControls(snapshot.controls);
  return { snapshot, now, controls, active: active ?? null, componentCount: whole.components.length };
}

/** The reason for an operator's control. */
export function groupControlReason(code: ReasonCode, control: RolloutGroupControl | null): Reason {
  return reason(code, { actor: control?.actor ?? 'an operator', why: control?.reason ?? 'no reason given' });
}

/** The status of a waiting group: paused stays paused, and anything else is running. */
function standing({ snapshot }: GroupContext): 'running' | 'paused' {
  return snapshot.group.status === 'paused' ? 'paused' : 'running';
}

/** Waits for the next wake-up; the status stays unless it is given. */
export function waitFor(
  context: GroupContext,
  why: Reason,
  status: 'running' | 'paused' = standing(context),
): GroupDecision {
  return { kind: 'wait', status, until: null, reasons: [why] };
}

/** Sends a control to a component's rollout. */
export function steer(
  context: GroupContext,
  order: ComponentCommand,
  why: Reason,
  status: 'running' | 'paused' = standing(context),
): GroupDecision {
  return { kind: 'steer', status, order, reasons: [why] };
}

/** Forwards an operator's control to a component. */
export function passOn(
  component: GroupComponentFacts,
  control: ComponentCommand['control'],
  by: RolloutGroupControl,
): ComponentCommand {
  return { componentIndex: component.index, control, actor: by.actor, why: by.reason ?? 'requested for the group' };
}

/** Pauses the group, or keeps it paused. */
export function pauseGroup(why: Reason): GroupDecision {
  return { kind: 'pause', status: 'paused', reason: why, reasons: [why] };
}

/** Points to `host_by_host` when a component was healthy nowhere beside the old versions of the later ones. */
export function hostByHostHint(
  { snapshot }: GroupContext,
  { index, binaryName, rollout }: GroupComponentFacts,
): Reason['params'] {
  const later = snapshot.components.slice(index + 1).map((component) => component.binaryName);
  if (later.length === 0 || !rollout?.failedHealthCheck || rollout.succeededNodes > 0) return {};
  return {
    hint: `If ${binaryName} only works with the new ${later.join(' and ')}, create the group with host_by_host and retry_failed.`,
  };
}

/** Applies an operator's pause, first to the active component and then to the group; null when there is no pause. */
export function obeyPause(context: GroupContext): GroupDecision | null {
  const { active, controls } = context;
  if (controls.pause === null) return null;
  if (active === null || active.rollout.status === 'paused') {
    return pauseGroup(groupControlReason('paused_by_operator', controls.pause));
  }
  const pausing = reason('component_pausing', { binary: active.binaryName });
  if (active.rollout.pauseRequestedAt !== null) return waitFor(context, pausing);
  return steer(context, passOn(active, 'pause', controls.pause), pausing);
}

/**
 * Handles a component that is paused or pausing. A newer resume of the group lifts the pause, whoever requested it.
 * Otherwise the group pauses too. Null when the component is not paused.
 */
export function obeyResume(context: GroupContext, active: StartedComponent): GroupDecision | null {
  const { rollout, binaryName } = active;
  const { resume } = context.controls;
  const since = rollout.status === 'paused' ? rollout.statusChangedAt : rollout.pauseRequestedAt;
  if (since === null) return null;
  const resuming = reason('component_resuming', { binary: binaryName });
  if (rollout.resumeRequested) return waitFor(context, resuming);
  // A resume in the same millisecond counts, since the cause of the pause is evaluated again anyway.
  if (resume !== null && resume.createdAt >= since) return steer(context, passOn(active, 'resume', resume), resuming);
  if (rollout.status !== 'paused') return null;
  return pauseGroup(
    reason('component_paused', { binary: binaryName, why: rollout.why, ...hostByHostHint(context, active) }),
  );
}

/** What the summary of a group repeats from its components. */
export function exceptionsOf({ binaryName, rollout }: GroupComponentFacts): string[] {
  return rollout?.exceptions ? [`${binaryName}: ${rollout.exceptions}`] : [];
}
