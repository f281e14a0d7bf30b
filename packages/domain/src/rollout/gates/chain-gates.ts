import { chainAdvancing } from '../../health/chain-height.ts';
import { isOverridden, type OverridableRule } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { renderDuration } from '../../time/duration-text.ts';
import { isoTime } from '../../time/iso-time.ts';
import { isHaltedForFork } from '../snapshot/availability.ts';
import { type DecisionContext, isForced } from '../snapshot/decision-context.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

/** The reason, with the chain's current height. */
export function chainHaltedReason({ snapshot }: Pick<DecisionContext, 'snapshot'>): Reason {
  const { bestHeight, heightGrewAt } = snapshot.chain;
  return reason('chain_halted', {
    height: bestHeight ?? '?',
    since: heightGrewAt === null ? '?' : isoTime(heightGrewAt),
  });
}

/**
 * No more nodes are stopped while the chain is halted. Forced rollouts and `all_at_once` pass,
 * because they may be the fix.
 */
export const chainHalted: StartGate = (_candidate, context) => {
  const { rollout, chain } = context.snapshot;
  if (isForced(context) || !STRATEGIES[rollout.strategy].stopsOnHaltedChain) return OPEN;
  return chainAdvancing(chain, context.now).status === 'false'
    ? { kind: 'stop', reason: chainHaltedReason(context) }
    : OPEN;
};

/** A change of the other rollout's row does not wake this one, so it polls. */
const RECHECK_MS = 5_000;

/**
 * One rollout at a time stops the nodes of a chain. One that has yielded the chain starts nothing, unless it has yielded
 * to another client and the fork has stopped the node already: the chain may need the nodes of both to continue. A
 * replacement leaves a node alone while its agent would swap to the earlier release.
 */
export const chainYielded: StartGate = ({ row, purpose }, { snapshot, now }) => {
  const { yielded, besideOwner } = snapshot.rollout;
  const isAtFork = (): boolean => row.stageState === 'activated' || isHaltedForFork(row.nodeId, snapshot);
  if (yielded && !(besideOwner && purpose !== 'rollback' && isAtFork()))
    return wait({ reason: reason('chain_yielded'), until: now + RECHECK_MS });
  const node = snapshot.fleet.get(row.nodeId);
  if (node?.armedWith === undefined || row.stageState === 'activated') return OPEN;
  const why = reason('armed_with_earlier_release', { node: node.name, version: node.armedWith });
  return wait({ reason: why, until: now + RECHECK_MS });
};

const RULE: OverridableRule = { name: 'catching-up', persons: 1 };
/** A resume after the deadline waits this long again. */
const EXTENSION_MS = 3_600_000;

/** Why the rollout paused at the deadline. */
export function catchUpTimedOut({ snapshot }: Pick<DecisionContext, 'snapshot'>): Reason {
  return reason('catch_up_timed_out', { node: snapshot.catchingUp?.[0]?.nodeId ?? 'An upgraded node' });
}

/** The next batch waits until the nodes of earlier batches that were synced before their upgrade are synced again. */
export const catchingUp: StartGate = ({ row }, context) => {
  const { snapshot, controls, now } = context;
  const behind = (snapshot.catchingUp ?? []).filter(({ batchIndex }) => batchIndex < row.batchIndex);
  const [first] = behind.toSorted((a, b) => a.deadline - b.deadline);
  if (first === undefined) return OPEN;
  const resumedAt = controls.resume?.createdAt ?? 0;
  const deadline = resumedAt >= first.deadline ? resumedAt + EXTENSION_MS : first.deadline;
  if (now >= deadline && !isOverridden(RULE, snapshot.overrides, now)) {
    return { kind: 'stop', reason: reason('catch_up_timed_out', { node: first.nodeId }) };
  }
  const left = renderDuration(Math.ceil(Math.max(0, deadline - now) / 60_000) * 60_000);
  return wait({ reason: reason('catching_up', { node: first.nodeId, left }), until: deadline, rule: RULE });
};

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
export const upgradedNodes: StartGate = (_candidate, context) => {
  const { troubled = [], rollout } = context.snapshot;
  if (troubled.length === 0 || STRATEGIES[rollout.strategy].inOneBatch) return OPEN;
  const pause = regressionPause(context);
  if (pause) return { kind: 'stop', reason: pause };
  const doubtful = troubled.find(({ regressedAt }) => regressedAt === null);
  return doubtful
    ? wait({ reason: reason('upgraded_node_unwell', { node: doubtful.nodeId, why: doubtful.why }) })
    : OPEN;
};
