import type { StageGoal } from '../../fork/staging.ts';
import { expectedAt } from '../../health/chain-height.ts';
import { isOverridden, type OverridableRule } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import type { RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { askGatesFor, type HeldRule } from './start-gates.ts';

/** The height is near in its last hour, or earlier if the nodes that are left need longer than that. */
const NEAR_MS = 3_600_000;
const PER_NODE_MS = 180_000;
const RULE: OverridableRule = { name: 'restart-check', persons: 1 };

/** A node that has to restart to set its halt height (`armed`) or to clear it (`unstaged`). */
export interface WantedRestart {
  readonly row: RolloutNodeFacts;
  readonly goal: Exclude<StageGoal, 'staged'>;
}

/** A restart on the chain, by any rollout, after which the node has not proved healthy yet. */
export interface OpenRestart {
  readonly nodeId: string;
  readonly status: 'restarting' | 'checking' | 'failed';
  readonly beganAt: number;
  readonly online: boolean;
  readonly failure: string | null;
}

export interface RestartTurn {
  /** The one node to restart now. */
  readonly next: WantedRestart | null;
  readonly isNear: boolean;
  /** By node id, why each of the others waits. */
  readonly waiting: ReadonlyMap<string, Reason>;
  /** The nodes whose check has used up its share of the time. They count by their own state from now on. */
  readonly overdue: readonly string[];
}

/**
 * Nodes restart one at a time, each after the last has proved healthy. Near the height, waiting is the greater harm: a
 * node without it runs past the fork, and one that keeps it after a cancel halts for good. Fewer gates apply then, and
 * no check gets more than its share of the time that is left.
 */
export function restartTurn(
  wanted: readonly WantedRestart[],
  open: readonly OpenRestart[],
  context: DecisionContext,
): RestartTurn {
  const { snapshot, now } = context;
  const at = expectedAt(snapshot.rollout.startAtHeight ?? 0, snapshot.chain);
  const isNear =
    at === null
      ? wanted.every(({ goal }) => goal === 'unstaged')
      : at - now <= Math.max(NEAR_MS, wanted.length * PER_NODE_MS);
  const shareMs = at === null ? PER_NODE_MS : (at - now) / (wanted.length + 1);
  const isOverdue = ({ status, online, beganAt }: OpenRestart): boolean =>
    isNear && now - beganAt >= shareMs && !(status === 'restarting' && online);
  const awaited = open.filter((one) => !isOverdue(one));
  const isBusy = awaited.some(({ status }) => status !== 'failed');
  const failed = isOverridden(RULE, snapshot.overrides, now) ? [] : awaited.filter(({ status }) => status === 'failed');
  const whyNot = (one: WantedRestart, near: boolean): Reason | undefined => {
    const other = failed.find(({ nodeId }) => nodeId !== one.row.nodeId);
    if (other) return unhealthy(other);
    return isBusy ? reason('restart_in_turn') : closedGate(one, near, context);
  };
  // Even near the height, a node that is held or on duty goes last.
  const next = wanted.find((one) => !whyNot(one, false)) ?? wanted.find((one) => isNear && !whyNot(one, true)) ?? null;
  const others = wanted.filter((one) => one !== next);
  return {
    next,
    isNear,
    waiting: new Map(others.map((one) => [one.row.nodeId, whyNot(one, isNear) ?? reason('restart_in_turn')])),
    overdue: open.filter((one) => one.status !== 'failed' && isOverdue(one)).map(({ nodeId }) => nodeId),
  };
}

/** A canceled rollout never gets its chain back, and a halt for good costs the quorum more than a restart does. */
function closedGate({ row, goal }: WantedRestart, isNear: boolean, context: DecisionContext): Reason | undefined {
  const { rollout } = context.snapshot;
  const { holds, stop } = askGatesFor(isNear ? 'halt_height_due' : 'halt_height', row, context);
  const clears = goal === 'unstaged';
  const hold = holds.find(({ reason: { code }, rule }) => {
    // Other clients of the chain arm for the same fork side by side, and a replacement arms over the earlier release.
    if (code === 'chain_yielded') return !clears && !rollout.besideOwner;
    return code !== 'armed_with_earlier_release' && !(clears && isNear && rule?.name.startsWith('quorum/'));
  });
  return stop ?? hold?.reason;
}

/** The rule that lets the other nodes restart although some have failed their check; empty if none has. */
export function heldByRestarts(
  open: readonly OpenRestart[],
  { snapshot, now }: Pick<DecisionContext, 'snapshot' | 'now'>,
): HeldRule[] {
  const failed = open.find(({ status }) => status === 'failed');
  const nodeIds = snapshot.nodes
    .filter(({ stageState }) => stageState === 'staged' || stageState === 'not_ready')
    .map(({ nodeId }) => nodeId);
  if (!failed || nodeIds.length === 0 || isOverridden(RULE, snapshot.overrides, now)) return [];
  return [{ rule: RULE, reason: unhealthy(failed), nodeIds }];
}

function unhealthy({ nodeId, failure }: OpenRestart): Reason {
  return reason('restart_unhealthy', { node: nodeId, why: failure ?? '' });
}
