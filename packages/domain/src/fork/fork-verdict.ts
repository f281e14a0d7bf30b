import { median, medianOf } from '../health/agreement.ts';
import { type ChainFacts, isHalted } from '../health/chain-height.ts';
import { type ConsensusRound, hasQuorum, percentText, votedShare } from './consensus-round.ts';
import type { Fork } from './fork.ts';
import { UNREPORTED_BLOCKS } from './fork-position.ts';
import {
  type ForkMoment,
  type ForkNodeFacts,
  forkProblemOf,
  forkStageOf,
  isBeyondFork,
  type JudgedForkNode,
  problemsText,
  runsNewBinary,
  standsBy,
} from './fork-readiness.ts';
import { type ForkReadiness, type ForkSituation, forkReady } from './ready-condition.ts';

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

export interface ForkFacts<Node = ForkNodeFacts> extends Pick<ForkSituation, 'fork' | 'goal' | 'isReconnecting'> {
  readonly chain: ChainFacts;
  readonly nodes: readonly Node[];
}

export type ForkNode = JudgedForkNode & { readonly readiness: ForkReadiness };

export interface ForkState<Node = ForkNodeFacts> {
  readonly phase: ForkSituation['phase'];
  readonly chainHeight: number | null;
  readonly nodes: readonly (Node & ForkNode)[];
  /** The median view of the swapped nodes that are not cut off, while the chain is halted; null if none has one. */
  readonly votes: { readonly round: ConsensusRound; readonly seenBy: string } | null;
  readonly verdict: ForkVerdict;
}

/**
 * Where a fork stands, and whose turn it is: ours, or that of the other validators.
 * @param now epoch milliseconds
 */
export function evaluateFork<Node extends ForkNodeFacts>(facts: ForkFacts<Node>, now: number): ForkState<Node> {
  const { fork, chain, goal, isReconnecting } = facts;
  const chainHeight = heightWithReference(facts);
  // A chain can halt again a few blocks after a fork. A reference that is ahead shows that only our nodes did.
  const isMoving = !isHalted(chain, now) || isBeyondFork(chainHeight, { height: chain.bestHeight ?? 0 });
  const moment: ForkMoment = { fork, chainHeight, hasContinued: isMoving && isBeyondFork(chainHeight, fork), now };
  const judged = facts.nodes.map((node) => {
    const stage = forkStageOf(node, moment);
    // V8 copies slowly when fields follow a spread, which shows at 10,000 nodes.
    return { stage, problem: forkProblemOf(node, stage, moment), ...node };
  });
  const stopped = judged.filter(({ stage }) => stage === 'halted' || stage === 'swapped').length;
  // One node that calls itself halted must not end the countdown for a chain that is far from the fork.
  const isNear = chainHeight === null || chainHeight >= fork.height - UNREPORTED_BLOCKS;
  const isReached = (chainHeight ?? 0) >= fork.height || stopped >= (isNear ? 1 : Math.min(2, judged.length) || 1);
  const phase = !isReached ? 'before' : moment.hasContinued ? 'after' : 'halted';
  const situation: ForkSituation = { ...moment, goal, phase, isReconnecting, blockIntervalMs: chain.blockIntervalMs };
  const nodes = judged.map((node) => Object.assign(node, { readiness: forkReady(node, situation) }));
  if (phase === 'before') return { phase, chainHeight, nodes, votes: null, verdict: verdictBefore(nodes, facts) };
  const needed = nodes.filter((node) => node.problem !== null || !standsBy(node, node.stage));
  if (phase === 'after') {
    const standbys = nodes.filter((node) => node.stage === 'armed' && standsBy(node, node.stage)).length;
    return { phase, chainHeight, nodes, votes: null, verdict: verdictAfter(needed, standbys) };
  }
  const views = viewsOfVotes(needed, fork);
  const votes = median(views, ({ round }) => votedShare(round));
  const verdict = verdictWhileHalted(needed, votes?.round ?? null) ?? verdictOnOthers(needed, views, votes, moment);
  return { phase, chainHeight, nodes, votes, verdict };
}

/** Hosts relay the reference, so one of them does not speak for it against two others. */
function heightWithReference({ chain, nodes }: ForkFacts): number | null {
  const relayed = nodes.flatMap(({ online, reading }) => (online ? (reading?.referenceHeight ?? []) : []));
  const reference = relayed.length >= 2 || nodes.length <= 2 ? medianOf(relayed) : null;
  return reference === null ? chain.bestHeight : Math.max(reference, chain.bestHeight ?? 0);
}

type View = NonNullable<ForkState['votes']>;

/**
 * The views that say something about other validators. A node that is connected only to our own nodes sees the same
 * whether the others are late or far ahead, so it must have more peers than we have nodes, or see votes that are not ours.
 */
function viewsOfVotes(nodes: readonly ForkNode[], fork: Fork): View[] {
  const ours = ownPower(nodes);
  return nodes.flatMap((node) => {
    const { votes: round = null, peers = null } = node.reading ?? {};
    if (round === null || round.height < fork.height || peers === 0 || !node.online || !runsNewBinary(node)) return [];
    const isInTouch = (peers ?? 0) >= nodes.length || (ours !== null && round.votedPower > ours) || hasQuorum(round);
    return isInTouch ? [{ round, seenBy: node.name }] : [];
  });
}

/** Null if a node may be a validator and has not reported its power. */
function ownPower(nodes: readonly ForkNode[]): bigint | null {
  let sum = 0n;
  for (const { votingPower = null, reading } of nodes) {
    if (votingPower === null && reading?.votes?.ownVote !== null) return null;
    sum += votingPower ?? 0n;
  }
  return sum;
}

function verdictBefore(nodes: readonly ForkNode[], { goal }: ForkFacts): ForkVerdict {
  if (nodes.length === 0)
    return warning('not_ready', 'Not ready for the fork: no node of the chain runs this component.');
  const late = nodes.filter(({ readiness }) => readiness.condition.status !== 'true').length;
  const word = goal === 'waiting' ? 'online' : goal;
  if (late === 0) return info('ready', `Ready for the fork: ${nodes.length} of ${count(nodes.length)} ${word}.`);
  const ready = `Not ready for the fork: ${nodes.length - late} of ${count(nodes.length)} ${word}.`;
  return warning('not_ready', `${ready} ${problemsText(nodes)}`.trim());
}

/** @param standbys how many stopped nodes are left armed on the old binary */
function verdictAfter(nodes: readonly ForkNode[], standbys: number): ForkVerdict {
  const problems = problemsText(nodes);
  if (problems !== '') return broken(`${problems} The chain has continued.`);
  const silent = nodes.filter(({ isNotSigning }) => isNotSigning);
  if (silent.length > 0) {
    const who = silent.length === 1 ? `${silent[0]?.name} is` : `${silent.length} validators are`;
    return broken(`${who} not signing. The chain has continued.`);
  }
  const behind = nodes.filter(({ stage }) => stage !== 'swapped').length;
  if (behind > 0)
    return warning('swapping', `The chain has continued, with ${count(behind)} of yours not yet swapped.`);
  const [slow, ...alike] = nodes.filter(({ isSyncing }) => isSyncing);
  if (slow !== undefined) {
    const who = `${slow.name}${alike.length > 0 ? ` (like ${alike.length} more)` : ''}`;
    return warning('swapping', `The chain has continued, and ${who} is behind it on the new binary.`);
  }
  const except = standbys === 0 ? '' : `, except for ${standbys} stopped ${standbys === 1 ? 'standby' : 'standbys'}`;
  return info('continued', `The chain has continued after the fork, and your nodes run the new binary${except}.`);
}

/** Null if nothing is known to be wrong with our nodes, and all are swapped. */
function verdictWhileHalted(nodes: readonly ForkNode[], votes: ConsensusRound | null): ForkVerdict | null {
  const share = votes === null ? 'How much voting power is back is unknown.' : shareText(votes);
  const problems = problemsText(nodes);
  if (problems !== '') return broken(`${problems} ${share}`);
  if (nodes.length === 0) return warning('not_ready', 'The chain is at the fork, and the rollout has no nodes.');
  const busy = nodes.filter(({ stage, reading }) => stage !== 'swapped' || reading?.answers === false).length;
  if (busy > 0) {
    return info('swapping', `Still swapping, starting or migrating: ${busy} of your ${count(nodes.length)}. ${share}`);
  }
  return null;
}

function verdictOnOthers(
  nodes: readonly ForkNode[],
  views: readonly View[],
  votes: View | null,
  { fork, chainHeight }: ForkMoment,
): ForkVerdict {
  const unknown = (why: string): ForkVerdict =>
    warning(
      'unknown',
      `Your nodes run the new binary, but it is unknown whether the other validators are late. ${why}`,
    );
  const head = { height: Math.max(fork.height, chainHeight ?? 0) };
  const claimOf = ({ position, reading }: ForkNode) => Math.max(position.height ?? 0, reading?.referenceHeight ?? 0);
  const ahead = nodes.find((node) => isBeyondFork(claimOf(node), head));
  if (ahead !== undefined) {
    const claim = `${ahead.name} reports height ${claimOf(ahead)}, which nothing confirms`;
    return unknown(`${claim}: the chain may have continued without your other nodes.`);
  }
  if (votes === null) {
    if (!nodes.some(({ reading }) => reading?.votes)) return unknown('No node reports consensus votes.');
    return unknown('Your nodes may be connected only to each other: check their peers, and a block explorer.');
  }
  const share = `${shareText(votes.round)}${views.length === 1 ? ` Only ${votes.seenBy} shows this.` : ''}`;
  if (hasQuorum(votes.round)) {
    const next = 'If no block follows, the validators disagree: compare binaries and app hashes with them.';
    return info('quorum_back', `${share} ${next}`);
  }
  const other = views.find(({ round }) => hasQuorum(round));
  if (other !== undefined)
    return unknown(`${other.seenBy} sees enough votes for a block, and ${votes.seenBy} does not.`);
  return info('others_late', `Your nodes are fine; the other validators are late. ${share}`);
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
