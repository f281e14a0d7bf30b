import { reason } from '../../reasons/reasons.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

/** A change of the other rollout's row does not wake this one, so it polls. */
const RECHECK_MS = 5_000;

/**
 * One rollout at a time changes the nodes of a chain. One that has yielded the chain starts nothing, and a replacement
 * leaves a node alone while its agent would swap to the earlier release.
 */
export const chainYielded: StartGate = ({ row }, { snapshot, now }) => {
  if (snapshot.rollout.yielded) return wait({ reason: reason('chain_yielded') });
  const node = snapshot.fleet.get(row.nodeId);
  if (node?.armedWith === undefined || row.stageState === 'activated') return OPEN;
  const why = reason('armed_with_earlier_release', { node: node.name, version: node.armedWith });
  return wait({ reason: why, until: now + RECHECK_MS });
};
