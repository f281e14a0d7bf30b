import { type Admission, admissionReason } from '../node/eligibility.ts';
import { heldReason, type NodeHold } from '../node/node-hold.ts';
import { type Reason, reason } from '../reasons/reasons.ts';
import { isoTime } from '../time/iso-time.ts';

/** A node as the fleet knows it. */
export interface IdleNodeFacts extends Admission {
  readonly nodeId: string;
  readonly joined: boolean;
  readonly online: boolean;
  readonly lastHeartbeatAt: number | null;
  readonly quarantined: boolean;
  readonly hold?: NodeHold | null;
}

/** What would keep any rollout from changing the node. */
export function unfitReasons(
  { nodeId: node, joined, online, quarantined, lastHeartbeatAt, hold, ...admission }: IdleNodeFacts,
  now: number,
): Reason[] {
  const unadmitted = admissionReason(admission);
  if (unadmitted !== null && unadmitted.code !== 'node_observe_only') return [unadmitted];
  if (!joined) return [reason('never_joined')];
  if (quarantined) return [reason('node_quarantined', { node })];
  const held = heldReason(node, hold, now);
  const reasons = [unadmitted, held].filter((why) => why !== null);
  if (online) return reasons;
  const since = lastHeartbeatAt === null ? 'ever' : isoTime(lastHeartbeatAt);
  return [...reasons, reason('agent_offline', { node, since })];
}

/** The reasons of a node that is in no active rollout; never empty. */
export function explainIdleNode(node: IdleNodeFacts, now: number): Reason[] {
  return [reason('not_in_rollout', { node: node.nodeId }), ...unfitReasons(node, now)];
}
