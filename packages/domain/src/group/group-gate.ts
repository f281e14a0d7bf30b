import { isReconnecting, OFFLINE_AFTER_MS } from '../node/silence.ts';
import { MAX_NAMED_NODES, type Reason, reason } from '../reasons/reasons.ts';
import { isoTime } from '../time/iso-time.ts';
import type { GroupContext, StartedComponent } from './group-context.ts';
import type { GateNodeFacts } from './group-snapshot.ts';

/** The gate's poll interval. It polls because a node that becomes healthy does not wake the group. */
export const GATE_POLL_MS = 2_000;

/** The most nodes that a message names. The reason itself carries more. */
const NAMED_IN_MESSAGE = 5;

export type GateVerdict =
  | { readonly kind: 'pass' }
  | { readonly kind: 'wait'; readonly until: number; readonly reason: Reason }
  | { readonly kind: 'fail'; readonly reason: Reason };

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
