import { isReconnecting, OFFLINE_AFTER_MS } from '../node/silence.ts';
import { MAX_NAMED_NODES, type Reason, reason } from '../reasons/reasons.ts';
import type { FailurePolicy } from '../state/rollout-group-status.ts';
import { isoTime } from '../time/iso-time.ts';
import {
  exceptionsOf,
  type GroupContext,
  hostByHostHint,
  obeyPause,
  obeyResume,
  passOn,
  pauseGroup,
  type StartedComponent,
  steer,
  waitFor,
} from './group-context.ts';
import type { GroupDecision } from './group-decision.ts';
import type { GateNodeFacts, GroupComponentFacts } from './group-snapshot.ts';

/** The gate's poll interval. It polls because a node that becomes healthy does not wake the group. */
export const GATE_POLL_MS = 2_000;

/** The most nodes that a message names. The reason itself carries more. */
const NAMED_IN_MESSAGE = 5;

export type GateVerdict =
  | { readonly kind: 'pass' }
  | { readonly kind: 'wait'; readonly until: number; readonly reason: Reason }
  | { readonly kind: 'fail'; readonly reason: Reason };

/** The group goes on after failures that the rollout tolerated. Its `Succeeded` condition still shows them. */
const hasCompleted = ({ rollout }: GroupComponentFacts): boolean => rollout?.status === 'completed';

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
      : components.filter(hasCompleted).length;
    return { kind: 'finish', status: upgraded > 0 ? 'partial' : 'failed', reason: why };
  },
  rollback_all: ({ snapshot: { rollbackRisk } }, why) => {
    if (rollbackRisk === undefined) return { kind: 'roll_back', reason: why };
    const hint = `The group was not rolled back, because ${rollbackRisk}`;
    return pauseGroup({ ...why, params: { ...why.params, hint } });
  },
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
  const completed = components.filter(hasCompleted).length;
  if (completed === 0) return { kind: 'finish', status: 'canceled', reason: reason('all_components_skipped') };
  const skipped = components.length - completed;
  const counts = { completed: of - skipped, of, skipped };
  const left = components.flatMap((one) => (hasCompleted(one) ? exceptionsOf(one) : `Skipped: ${one.binaryName}.`));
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
    if (hasCompleted(component)) continue;
    const params = { binary: binaryName, why: rollout.why, ...hostByHostHint(context, component) };
    return applyPolicy(context, reason('component_failed', params));
  }
  return finish(context);
}

/** Why a node blocks the gate, or null. Unknown is never healthy, and only a heartbeat after `endedAt` counts. */
function holdsShut(node: GateNodeFacts, endedAt: number): string | null {
  if (node.leftStopped) return null;
  if (node.quarantined) return 'quarantined';
  if (!node.online) return 'offline';
  if (node.state !== 'healthy') return node.state;
  if (node.lastHeartbeatAt === null || node.lastHeartbeatAt <= endedAt) return 'no heartbeat since the upgrade';
  return node.runsTarget ? null : 'not running the target version';
}

/**
 * The health gate after a component (spec "RolloutGroupWorkflow"). The next component starts when every upgraded node
 * has sent a healthy heartbeat since this rollout finished. The timeout counts from that finish or from the last
 * resume, so neither waiting for an operator nor a control plane outage uses it up.
 */
export function evaluateGate(context: GroupContext, { rollout, binaryName, gateNodes }: StartedComponent): GateVerdict {
  const { snapshot, now, controls } = context;
  const shut = gateNodes.flatMap((node) => {
    const why = holdsShut(node, rollout.statusChangedAt);
    return why === null ? [] : [{ id: node.nodeId, text: `${node.nodeId} (${why})` }];
  });
  if (shut.length === 0) return { kind: 'pass' };
  const named = shut.slice(0, NAMED_IN_MESSAGE).map(({ text }) => text);
  const more = shut.length > named.length ? [`${shut.length - named.length} more`] : [];
  const node = [...named, ...more].join(', ');
  const ids = shut.slice(0, MAX_NAMED_NODES).map(({ id }) => id);
  const from = Math.max(rollout.statusChangedAt, controls.resume?.createdAt ?? 0, snapshot.silenceCountsFrom ?? 0);
  const isAwaited = gateNodes.some((one) => isReconnecting(one, snapshot.silenceCountsFrom, now));
  const reconnectedBy = isAwaited ? (snapshot.silenceCountsFrom ?? 0) + OFFLINE_AFTER_MS : 0;
  const deadline = Math.max(from + snapshot.group.gateTimeoutMs, reconnectedBy);
  if (now >= deadline) {
    const seconds = Math.round(snapshot.group.gateTimeoutMs / 1000);
    return { kind: 'fail', reason: reason('component_unhealthy', { binary: binaryName, seconds, node }, ids) };
  }
  return {
    kind: 'wait',
    until: Math.min(deadline, now + GATE_POLL_MS),
    reason: reason('component_gate', { binary: binaryName, node, until: isoTime(deadline) }, ids),
  };
}
