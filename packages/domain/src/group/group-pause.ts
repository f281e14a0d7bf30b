import { reason } from '../reasons/reasons.ts';
import {
  type GroupContext,
  groupControlReason,
  hostByHostHint,
  passOn,
  pauseGroup,
  type StartedComponent,
  steer,
  waitFor,
} from './group-context.ts';
import type { GroupDecision } from './group-decision.ts';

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
