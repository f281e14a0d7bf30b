import { hasStoodFor } from '../../fork/fork-position.ts';
import { reason } from '../../reasons/reasons.ts';
import { isHaltedForFork } from '../snapshot/availability.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type GateContext, OPEN, oncePerDecision, type StartGate, wait } from './start-gate.ts';

/** The poll interval, in milliseconds. A swap's result wakes the rollout, but a chain passing the height does not. */
const RECHECK_MS = 5_000;
/**
 * An armed agent swaps its halted node by itself. The rollout steps in only when that has not happened for this long.
 */
const LEFT_TO_THE_AGENT_MS = 60_000;

const armedOfPending = oncePerDecision(({ nodes }: RolloutSnapshot) => ({
  armed: nodes.filter(({ status, stageState }) => status === 'pending' && stageState === 'armed').length,
  count: nodes.filter(({ status }) => status === 'pending').length,
}));

/**
 * When agents swap on their own at the height, the control plane starts no node earlier and collects their results. An
 * online node that has missed its swap is upgraded late, in the normal way.
 */
export const activationOnHost: StartGate = ({ row }, context) => {
  const { snapshot, now } = context;
  if ((snapshot.rollout.activation ?? 'rollout') === 'rollout') return OPEN;
  if (snapshot.fleet.get(row.nodeId)?.online && isOverdue(row, context)) return OPEN;
  return wait({
    reason: reason('armed_for_height', {
      height: snapshot.rollout.startAtHeight ?? '?',
      ...armedOfPending(snapshot, now),
    }),
    until: now + RECHECK_MS,
    rule: { name: 'activation', persons: 1 },
  });
};

function isOverdue({ nodeId, stageState }: RolloutNodeFacts, { snapshot, now }: GateContext): boolean {
  const { rollout, chain } = snapshot;
  const position = snapshot.fleet.get(nodeId)?.fork;
  if (position !== undefined && isHaltedForFork(nodeId, snapshot)) {
    return stageState !== 'armed' || hasStoodFor(position, LEFT_TO_THE_AGENT_MS, now);
  }
  const height = rollout.startAtHeight ?? null;
  return height !== null && chain.bestHeight !== null && chain.bestHeight > height;
}
