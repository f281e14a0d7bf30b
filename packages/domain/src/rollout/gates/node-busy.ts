import { reason } from '../../reasons/reasons.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

/** A node never has two attempts at once, even from different rollouts. */
export const nodeBusy: StartGate = ({ row }, { snapshot }) => {
  const other = snapshot.fleet.get(row.nodeId)?.busyWithRolloutId ?? null;
  if (other === null) return OPEN;
  return wait({ reason: reason('node_busy', { node: row.nodeId, rollout: other }) });
};
