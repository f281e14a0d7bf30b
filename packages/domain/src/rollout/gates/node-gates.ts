import { askAgainInMs, type NodeDuty, nextWindowText } from '../../node/node-duty.ts';
import { heldReason } from '../../node/node-hold.ts';
import { isReconnecting, isRecovering, RECONNECT_POLL_MS } from '../../node/silence.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import type { FleetNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

/** A node that two hosts claim to be is not touched until a person has cleared it. */
export const nodeQuarantined: StartGate = ({ row }, { snapshot }) =>
  snapshot.fleet.get(row.nodeId)?.quarantined
    ? wait({ reason: reason('node_quarantined', { node: row.nodeId }) })
    : OPEN;

/**
 * A held node waits until the hold expires or is released, also in a rollback, because someone is working on it. One
 * person can override the hold for a rollout.
 */
export const nodeHeld: StartGate = ({ row }, { snapshot, now }) => {
  const node = snapshot.fleet.get(row.nodeId);
  const held = heldReason(row.nodeId, node?.hold, now);
  if (!node?.hold || held === null) return OPEN;
  return wait({ reason: held, until: node.hold.until, rule: { name: `hold/${node.name}`, persons: 1 } });
};

/** A node never has two attempts at once, even from different rollouts. */
export const nodeBusy: StartGate = ({ row }, { snapshot }) => {
  const other = snapshot.fleet.get(row.nodeId)?.busyWithRolloutId ?? null;
  if (other === null) return OPEN;
  return wait({ reason: reason('node_busy', { node: row.nodeId, rollout: other }) });
};

/** Holds a node whose facts are out of date because the control plane was down. */
function reconnectingHold(now: number): Hold {
  return { reason: reason('agent_reconnecting'), until: now + RECONNECT_POLL_MS };
}

/** No heights arrive during an outage, so a gate that would stop the rollout for lack of them waits instead. */
export function waitingOutAnOutage(gate: StartGate): StartGate {
  return (candidate, context) => {
    const verdict = gate(candidate, context);
    const isExplained = verdict.kind === 'stop' && isRecovering(context.snapshot.silenceCountsFrom, context.now);
    return isExplained ? wait(reconnectingHold(context.now)) : verdict;
  };
}

/**
 * Waits for a node's agent if the rollout's offline policy says so. With policy `skip` the gate is open. The node's
 * pre-check then skips it with the same reason (first start) or fails it (rollback), or its command times out as
 * `agent_unreachable` (retry). So an offline node is always reported and never blocks the others.
 */
export const agentOffline: StartGate = ({ row }, { snapshot, now }) => {
  const node = snapshot.fleet.get(row.nodeId);
  if (isReconnecting(node, snapshot.silenceCountsFrom, now)) return wait(reconnectingHold(now));
  if (snapshot.rollout.offlinePolicy === 'skip') return OPEN;
  if (node?.online) return OPEN;
  const since = node?.lastHeartbeatAt ?? null;
  return wait({
    reason: reason('agent_offline', { node: row.nodeId, since: since === null ? 'ever' : isoTime(since) }),
  });
};

function dutyReason(node: FleetNodeFacts, { name, free, waitSeconds, missing }: NodeDuty): Reason {
  if (free === null) {
    const what = missing.length > 0 ? `its metric ${missing.join(', ')} is` : 'the value of its expression is';
    return reason('duty_unknown', { node: node.nodeId, duty: name, what });
  }
  return reason('on_duty', { node: node.nodeId, duty: name, next: nextWindowText(waitSeconds) });
}

/** Heartbeats arrive every few seconds but do not wake the rollout, so it polls a node that is on duty. */
function askAgainAt({ free, waitSeconds }: NodeDuty, now: number): number {
  return now + askAgainInMs(free === false ? waitSeconds : null);
}

/**
 * A node is not stopped during a duty, such as its turn to propose or an attestation window. Unknown counts as on duty.
 * A node that is down has no duty to miss and passes. So does an offline node, which its pre-check
 * skips or `agent_offline` waits for.
 */
export const onDuty: StartGate = ({ row }, { snapshot, now }) => {
  const node = snapshot.fleet.get(row.nodeId);
  if (!node?.online || node.state === 'down') return OPEN;
  const taken = (node.duties ?? []).filter(({ free }) => free !== true);
  return wait(
    ...taken.map(
      (duty): Hold => ({
        reason: dutyReason(node, duty),
        until: askAgainAt(duty, now),
        rule: { name: `duty/${duty.name}`, persons: 1 },
      }),
    ),
  );
};
