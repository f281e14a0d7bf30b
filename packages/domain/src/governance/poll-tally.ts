import { majority, medianOf } from '../health/agreement.ts';
import { type GovernanceReading, type GovernanceState, isSamePlan, wasApplied } from './governance-state.ts';

/** A node without peers says that it has caught up, however old its last block is. */
const STALE_AFTER_MS = 10 * 60_000;
/** How far a chain's block times may be ahead of our clock. */
const CLOCK_SKEW_MS = 60_000;

/** What a node answered, or why it did not. */
export type NodeAnswer = Answered | { readonly node: string; readonly error: string };

export interface Answered {
  readonly node: string;
  readonly reading: GovernanceReading;
}

export interface PollFacts {
  readonly chain: string;
  readonly state: GovernanceState | null;
  /** Those of this poll so far, in order. */
  readonly answers: readonly NodeAnswer[];
  readonly now: number;
}

/** What a poll's answers amount to. */
export interface PollTally {
  readonly usable: readonly Answered[];
  readonly errors: readonly Exclude<NodeAnswer, Answered>[];
  /** The majority about the plan; empty if there is none. */
  readonly agreeing: readonly Answered[];
  /** What the majority says about network, height, plan and proposals. */
  readonly agreed: GovernanceReading | null;
  readonly areProposalsAgreed: boolean;
}

export function tallyPoll(facts: PollFacts): PollTally {
  const { state } = facts;
  const readings = facts.answers.filter((answer) => 'reading' in answer);
  // A network that only one node has named gives way to one that the others name.
  const network = state?.isConfirmed
    ? undefined
    : majority(readings, ({ reading }) => reading.network)[0]?.reading.network;
  const answers = facts.answers.map((answer): NodeAnswer => {
    const error = 'reading' in answer ? whyUnusable(facts, answer.reading, network) : null;
    return error === null ? answer : { node: answer.node, error };
  });
  const usable = answers.filter((answer) => 'reading' in answer);
  const errors = answers.filter((answer) => 'error' in answer);
  const agreeing = majority(usable, ({ reading }) => [
    reading.network,
    reading.plan && [reading.plan.name, reading.plan.height, reading.plan.info, reading.plan.appVersion],
    reading.knownPlanApplied,
    state !== null && wasApplied(state, reading),
  ]);
  const [first] = agreeing;
  if (first === undefined) return { usable, errors, agreeing, agreed: null, areProposalsAgreed: false };
  // All or nothing, because a proposal below `lastProposal` that is left out now is never read again.
  const [scan] = majority(agreeing, ({ reading }) => [
    reading.proposals,
    reading.removedProposals,
    reading.lastProposal,
  ]);
  const height = medianOf(agreeing.map(({ reading }) => reading.height)) ?? 0;
  const agreed = scan ? { ...scan.reading, height } : { ...first.reading, ...NO_PROPOSALS, height };
  return { usable, errors, agreeing, agreed, areProposalsAgreed: scan !== undefined };
}

/** Leaves the known proposals as they are. */
const NO_PROPOSALS = {
  proposals: [],
  removedProposals: [],
  lastProposal: null,
  moreProposals: false,
  proposalsError: 'the nodes differ about them',
} as const;

function whyUnusable({ chain, state, now }: PollFacts, reading: GovernanceReading, named?: string): string | null {
  const { network, height, plan, blockTime } = reading;
  const isHaltedForPlan = plan !== null && height === plan.height - 1;
  if (now - blockTime > STALE_AFTER_MS && !isHaltedForPlan) {
    return `its last block, ${height}, is ${Math.floor((now - blockTime) / 60_000)} min old`;
  }
  if (state === null) return null;
  if (network !== state.network) {
    // An upgrade may change the chain ID, and the first node that answered may have been the misplaced one.
    const isExplained = reading.knownPlanApplied || network === named || (network === chain && state.plan === null);
    const advice = 'if the chain was reset, switch watch.governance off and on again';
    return isExplained ? null : `it is on network ${network}, not ${state.network} (${advice})`;
  }
  // A block that was made after the last reading is newer than it, so a wrong height cannot silence nodes for long.
  const isNewer = blockTime > (state.readAt ?? now) + CLOCK_SKEW_MS;
  if (height < state.height && !isNewer) return `it is at height ${height}, behind ${state.height}`;
  if (state.plan === null || isSamePlan(state.plan, plan) || wasApplied(state, reading)) return null;
  // With --unsafe-skip-upgrades one node drops the plan by itself. It gets no further unless the chain did the same.
  const hasSkipped = height >= state.plan.height && height <= state.plan.height + 1;
  return hasSkipped ? `it passed height ${state.plan.height} without applying the plan` : null;
}
