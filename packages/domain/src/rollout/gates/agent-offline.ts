import { isReconnecting, isRecovering, RECONNECT_POLL_MS } from '../../node/silence.ts';
import { reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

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
