import { heldReason } from '../../node/node-hold.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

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
