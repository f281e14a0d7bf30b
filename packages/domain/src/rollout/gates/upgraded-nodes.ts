import { type Reason, reason } from '../../reasons/reasons.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

/**
 * Why the rollout pauses for nodes that went wrong after their health check; null if none has since an operator last
 * told it to go on. A rollout of one batch never does, because a pause would disarm the nodes of a fork.
 */
export function regressionPause({ snapshot, controls }: DecisionContext): Reason | null {
  if (STRATEGIES[snapshot.rollout.strategy].inOneBatch) return null;
  const seenAt = Math.max(controls.resume?.createdAt ?? 0, controls.force?.createdAt ?? 0);
  const unseen = (snapshot.troubled ?? []).filter(({ regressedAt }) => regressedAt !== null && regressedAt > seenAt);
  const [first] = unseen;
  const nodeIds = unseen.map(({ nodeId }) => nodeId);
  return first ? reason('upgrade_regressed', { node: first.nodeId, why: first.why }, nodeIds) : null;
}

/** No further node gets a release while one that has it is in trouble. */
export const upgradedNodes: StartGate = ({ purpose }, context) => {
  const { troubled = [], rollout } = context.snapshot;
  if (purpose !== 'first' || troubled.length === 0 || STRATEGIES[rollout.strategy].inOneBatch) return OPEN;
  const pause = regressionPause(context);
  if (pause) return { kind: 'stop', reason: pause };
  const doubtful = troubled.find(({ regressedAt }) => regressedAt === null);
  return doubtful
    ? wait({ reason: reason('upgraded_node_unwell', { node: doubtful.nodeId, why: doubtful.why }) })
    : OPEN;
};
