import type { ChainFacts } from '../health/chain-facts.ts';
import { isHalted } from '../health/chain-height.ts';
import { type ConsensusRound, hasQuorum, percentText, votedShare } from './consensus-round.ts';
import type { Fork } from './fork.ts';
import {
  type ForkGoal,
  type ForkMoment,
  type ForkNodeFacts,
  forkProblemOf,
  forkStageOf,
  isBeyondFork,
  type JudgedForkNode,
  nodeReadiness,
  problemsText,
  runsNewBinary,
} from './fork-readiness.ts';

export const FORK_VERDICTS = [
  'not_ready',
  'ready',
  'swapping',
  'own_nodes_broken',
  'others_late',
  'quorum_back',
  'continued',
  'unknown',
] as const;

export interface ForkVerdict {
  readonly code: (typeof FORK_VERDICTS)[number];
  readonly severity: 'info' | 'warning' | 'critical';
  readonly sentence: string;
}

export interface ForkFacts {
  readonly fork: Fork;
  readonly goal: ForkGoal;
  readonly chain: ChainFacts;
  readonly nodes: readonly ForkNodeFacts[];
}

export type ForkNode = JudgedForkNode;

export interface ForkState {
  readonly phase: 'before' | 'halted' | 'after';
  readonly chainHeight: number | null;
  readonly nodes: readonly ForkNode[];
  /** The fullest view of the votes that any swapped node has, while the chain is halted; null if none has one. */
  readonly votes: { readonly round: ConsensusRound; readonly seenBy: string } | null;
  readonly verdict: ForkVerdict;
}

/**
 * Where a fork stands, and whose turn it is: ours, or that of the other validators.
 * @param now epoch milliseconds
 */
export function evaluateFork(facts: ForkFacts, now: number): ForkState {
  const { fork, chain } = facts;
  const chainHeight = facts.nodes.reduce((best, node) => {
    const reference = node.reading?.referenceHeight ?? null;
    return reference !== null && reference > (best ?? -1) ? reference : best;
  }, chain.bestHeight);
  // A chain can halt again a few blocks after a fork. A reference that is ahead shows that only our nodes did.
  const isMoving = !isHalted(chain, now) || isBeyondFork(chainHeight, { height: chain.bestHeight ?? 0 });
  const moment: ForkMoment = { fork, chainHeight, hasContinued: isMoving && isBeyondFork(chainHeight, fork), now };
  const nodes = facts.nodes.map((node) => {
    const stage = forkStageOf(node, moment);
    // V8 copies slowly when fields follow a spread, which shows at 10,000 nodes.
    return { stage, problem: forkProblemOf(node, stage, moment), ...node };
  });
  const isReached =
    (chainHeight ?? 0) >= fork.height || nodes.some(({ stage }) => stage === 'halted' || stage === 'swapped');
  if (!isReached) return { phase: 'before', chainHeight, nodes, votes: null, verdict: verdictBefore(nodes, facts) };
  if (moment.hasContinued) return { phase: 'after', chainHeight, nodes, votes: null, verdict: verdictAfter(nodes) };
  const votes = fullestVotes(nodes, fork);
  return { phase: 'halted', chainHeight, nodes, votes, verdict: verdictWhileHalted(nodes, votes?.round ?? null) };
}

/** A node without peers sees only its own vote, which says nothing about the others. */
function fullestVotes(nodes: readonly ForkNode[], fork: Fork): ForkState['votes'] {
  const views = nodes.flatMap((node) => {
    const round = node.reading?.votes ?? null;
    const counts = node.online && runsNewBinary(node) && node.reading?.peers !== 0;
    return counts && round !== null && round.height >= fork.height ? [{ round, seenBy: node.name }] : [];
  });
  views.sort(({ round: a }, { round: b }) => b.height - a.height || b.round - a.round || votedShare(b) - votedShare(a));
  return views[0] ?? null;
}

function verdictBefore(nodes: readonly ForkNode[], { fork, goal }: ForkFacts): ForkVerdict {
  if (nodes.length === 0)
    return warning('not_ready', 'Not ready for the fork: no node of the chain runs this component.');
  const late = nodes.filter((node) => !nodeReadiness(node, { fork, goal, phase: 'before' }).isReady).length;
  const word = goal === 'waiting' ? 'online' : goal;
  if (late === 0) return info('ready', `Ready for the fork: ${nodes.length} of ${count(nodes.length)} ${word}.`);
  const ready = `Not ready for the fork: ${nodes.length - late} of ${count(nodes.length)} ${word}.`;
  return warning('not_ready', `${ready} ${problemsText(nodes)}`.trim());
}

function verdictAfter(nodes: readonly ForkNode[]): ForkVerdict {
  const problems = problemsText(nodes);
  if (problems !== '') return broken(`${problems} The chain has continued.`);
  const behind = nodes.filter(({ stage }) => stage !== 'swapped').length;
  if (behind > 0)
    return warning('swapping', `The chain has continued, with ${count(behind)} of yours not yet swapped.`);
  return info('continued', 'The chain has continued after the fork, and your nodes run the new binary.');
}

function verdictWhileHalted(nodes: readonly ForkNode[], votes: ConsensusRound | null): ForkVerdict {
  const share = votes === null ? 'How much voting power is back is unknown.' : shareText(votes);
  const problems = problemsText(nodes);
  if (problems !== '') return broken(`${problems} ${share}`);
  if (nodes.length === 0) return warning('not_ready', 'The chain is at the fork, and the rollout has no nodes.');
  const busy = nodes.filter(({ stage, reading }) => stage !== 'swapped' || reading?.answers === false).length;
  if (busy > 0) {
    return info('swapping', `Still swapping, starting or migrating: ${busy} of your ${count(nodes.length)}. ${share}`);
  }
  if (votes === null) {
    const why = 'No node reports consensus votes, so it is unknown whether the other validators are late.';
    return warning('unknown', `Your nodes run the new binary, and the chain has not continued yet. ${why}`);
  }
  if (!hasQuorum(votes)) return info('others_late', `Your nodes are fine; the other validators are late. ${share}`);
  const next = 'If no block follows, the validators disagree: compare binaries and app hashes with them.';
  return info('quorum_back', `${share} ${next}`);
}

function shareText(votes: ConsensusRound): string {
  const percent = `${percentText(votedShare(votes))} of the voting power is back`;
  return hasQuorum(votes) ? `${percent}, enough for a block.` : `${percent}; a block needs more than two thirds.`;
}

const count = (nodes: number): string => (nodes === 1 ? '1 node' : `${nodes} nodes`);
const info = (code: ForkVerdict['code'], sentence: string): ForkVerdict => ({ code, severity: 'info', sentence });
const warning = (code: ForkVerdict['code'], sentence: string): ForkVerdict => ({ code, severity: 'warning', sentence });

function broken(details: string): ForkVerdict {
  return { code: 'own_nodes_broken', severity: 'critical', sentence: `Your nodes need attention: ${details}` };
}
