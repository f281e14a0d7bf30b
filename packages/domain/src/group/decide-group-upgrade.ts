import { type Reason, reason } from '../reasons/reasons.ts';
import type { FailurePolicy } from '../state/rollout-group-status.ts';
import {
  type GroupContext,
  hostByHostHint,
  passOn,
  pauseGroup,
  type StartedComponent,
  steer,
  waitFor,
} from './group-context.ts';
import type { GroupDecision } from './group-decision.ts';
import { evaluateGate } from './group-gate.ts';
import { obeyPause, obeyResume } from './group-pause.ts';
import type { GroupComponentFacts } from './group-snapshot.ts';

const isUpgraded = ({ rollout }: GroupComponentFacts): boolean => rollout?.status === 'completed';

function runningReason(
  { snapshot, componentCount: of }: GroupContext,
  { binaryName: binary, index }: GroupComponentFacts,
): Reason {
  if (snapshot.group.hostByHost) return reason('components_running', { binary });
  return reason('component_running', { binary, component: index + 1, of });
}

/** Decides whether the active component is skipped, paused, resumed or left running. */
function decideActive(context: GroupContext, active: StartedComponent): GroupDecision {
  const { controls } = context;
  const skip = controls.skips.get(active.index);
  if (skip) {
    // A skipped component is canceled first, and its nodes in flight finish.
    const why = reason('component_skipping', { binary: active.binaryName });
    return active.rollout.cancelRequested ? waitFor(context, why) : steer(context, passOn(active, 'cancel', skip), why);
  }
  const held = obeyPause(context) ?? obeyResume(context, active);
  if (held) return held;
  return waitFor(context, runningReason(context, active), 'running');
}

/** For a paused group with no active component: whether an operator has responded since, or the cause has cleared. */
function isAnswered({ snapshot, controls }: GroupContext): boolean {
  const { statusChangedAt, statusReason } = snapshot.group;
  if (statusReason?.code === 'component_paused') return true; // That component has finished in the meantime.
  const answers = [controls.resume, ...controls.skips.values()];
  return answers.some((answer) => answer !== null && answer.createdAt >= statusChangedAt);
}

type Policy = (context: GroupContext, why: Reason) => GroupDecision;

/** What the group does when a component fails or its nodes do not become healthy (spec "Failure policies"). */
const POLICIES: Readonly<Record<FailurePolicy, Policy>> = {
  // No later component starts, and upgraded components stay upgraded.
  partial_ok: ({ snapshot: { group, components } }, why) => {
    const upgraded = group.hostByHost
      ? (components[0]?.rollout?.succeededNodes ?? 0)
      : components.filter(isUpgraded).length;
    return { kind: 'finish', status: upgraded > 0 ? 'partial' : 'failed', reason: why };
  },
  rollback_all: (_, why) => ({ kind: 'roll_back', reason: why }),
  manual: (_, why) => pauseGroup(why),
};

function applyPolicy(context: GroupContext, why: Reason): GroupDecision {
  return POLICIES[context.snapshot.group.failurePolicy](context, why);
}

/** The component whose nodes the gate before `next` checks; null when there is none, or an operator skipped it. */
function gateKeeper({ snapshot, controls }: GroupContext, next: GroupComponentFacts): StartedComponent | null {
  const before = snapshot.components
    .filter((component): component is StartedComponent => component.rollout !== null && component.index < next.index)
    .at(-1);
  return before === undefined || controls.skips.has(before.index) ? null : before;
}

/** Starts the component once the previous one has passed its health gate. */
function begin(context: GroupContext, next: GroupComponentFacts): GroupDecision {
  const keeper = gateKeeper(context, next);
  const gate = keeper === null ? ({ kind: 'pass' } as const) : evaluateGate(context, keeper);
  switch (gate.kind) {
    case 'wait':
      return { kind: 'wait', status: 'running', until: gate.until, reasons: [gate.reason] };
    case 'fail':
      return applyPolicy(context, gate.reason);
    case 'pass': {
      const why = runningReason(context, next);
      return { kind: 'start_component', status: 'running', componentIndex: next.index, reasons: [why] };
    }
  }
}

function finish({ snapshot: { components }, componentCount: of }: GroupContext): GroupDecision {
  const completed = components.filter(isUpgraded).length;
  if (completed === 0) return { kind: 'finish', status: 'canceled', reason: reason('all_components_skipped') };
  const skipped = components.length - completed;
  const counts = { completed: of - skipped, of, skipped };
  const left = components.flatMap(({ binaryName, rollout }) =>
    rollout?.notUpgraded ? [`${binaryName}: ${rollout.notUpgraded}`] : [],
  );
  const params = { ...counts, ...(left.length > 0 && { detail: left.join(' ') }) };
  return { kind: 'finish', status: 'completed', reason: reason('all_components_ended', params) };
}

/** The next step of a group that is started and neither canceled nor rolling back. Components run one at a time. */
export function decideGroupUpgrade(context: GroupContext): GroupDecision {
  const { active, snapshot, controls } = context;
  if (active) return decideActive(context, active);
  const paused = obeyPause(context);
  if (paused) return paused;
  const { status, statusReason } = snapshot.group;
  if (status === 'paused' && statusReason !== null && !isAnswered(context)) return pauseGroup(statusReason);
  for (const component of snapshot.components) {
    const { rollout, binaryName } = component;
    if (controls.skips.has(component.index)) continue;
    if (rollout === null) return begin(context, component);
    if (rollout.status === 'completed') continue;
    const params = { binary: binaryName, why: rollout.why, ...hostByHostHint(context, component) };
    return applyPolicy(context, reason('component_failed', params));
  }
  return finish(context);
}
