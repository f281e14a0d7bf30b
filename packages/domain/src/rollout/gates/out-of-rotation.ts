import type { OverridableRule } from '../../policy/rule-override.ts';
import { reason } from '../../reasons/reasons.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

const RULE: OverridableRule = { name: 'out-of-rotation', persons: 1 };

/**
 * A node that has traffic is not drained while another of its type has yet to return from its own drain. That holds in
 * a rollback too. A node without traffic passes, so that one which never returns can be repaired.
 */
export const outOfRotation: StartGate = ({ row }, { snapshot, now }) => {
  const missing = snapshot.awaitedInRotation?.get(row.nodeId);
  if (missing === undefined) return OPEN;
  // Heartbeats do not wake the rollout, so it polls, less often as the wait gets long.
  const until = now + Math.min(60_000, Math.max(2_000, Math.round((now - missing.since) / 20)));
  return wait({ reason: reason('out_of_rotation', { node: missing.nodeId, why: missing.why }), until, rule: RULE });
};
