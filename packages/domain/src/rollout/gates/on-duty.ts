import { askAgainInMs, type NodeDuty, nextWindowText } from '../../node/node-duty.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import type { FleetNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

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
 * A rollback passes, since the release may be what keeps the node from its duties. So does a node that is down, which
 * has no duty to miss, and an offline node, which its pre-check skips or `agent_offline` waits for.
 */
export const onDuty: StartGate = ({ row, purpose }, { snapshot, now }) => {
  const node = snapshot.fleet.get(row.nodeId);
  if (purpose === 'rollback' || !node?.online || node.state === 'down') return OPEN;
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
