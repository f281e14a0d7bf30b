import {
  type ChainPlan,
  type GovernanceReading,
  type GovernanceState,
  isSamePlan,
  nextState,
  wasApplied,
} from './governance-state.ts';
import { type CandidateNode, failuresAfter, type NodeFailures, nodeToAsk } from './node-to-ask.ts';
import { type Answered, type NodeAnswer, type PollTally, tallyPoll } from './poll-tally.ts';

const NODES_PER_POLL = 6;
/** On a chain with two nodes, one is believed alone after the other has given no usable answer for this long. */
const ALONE_AFTER_MS = 10 * 60_000;
/** What an agent answers when its node was set up without the endpoint, and so can never confirm anything. */
const NO_ENDPOINT = /has no endpoints\.\S+ in agent\.yaml/;

/** A node that runs the component and whose agent can read governance. */
export interface Voter extends CandidateNode {
  /** Its agent is connected and the component runs. */
  readonly isAvailable: boolean;
}

/** What is kept between polls. */
export interface PollMemory {
  readonly state: GovernanceState | null;
  readonly failures: NodeFailures;
  /** The nodes whose last answer was not accepted. */
  readonly dissenters?: readonly string[];
  /** Since when only one node has given usable answers. */
  readonly aloneSince?: number | null;
}

export interface PollInput<Node extends Voter> {
  readonly chain: string;
  readonly memory: PollMemory;
  readonly voters: readonly Node[];
  /** Those of this poll so far, in order. */
  readonly answers: readonly NodeAnswer[];
  readonly now: number;
}

export interface PollEnd {
  readonly kind: 'end';
  readonly memory: PollMemory;
  /** The reading that has made `memory.state`; null if the state stays as it was. */
  readonly accepted: GovernanceReading | null;
  readonly error: string | null;
  readonly warning: string | null;
  /** The nodes that have dissented in two polls in a row. In one, a plan may just have changed between two queries. */
  readonly disputes: readonly { readonly node: string; readonly claim: string }[];
}

/**
 * Which node to ask next, or how the poll ends. Even an unchanged plan needs a majority of at least two nodes, because
 * a node that is asked alone could hide a new one.
 */
export function nextPollStep<Node extends Voter>(
  input: PollInput<Node>,
): { readonly kind: 'ask'; readonly node: Node } | PollEnd {
  const { chain, memory, voters, answers, now } = input;
  const tally = tallyPoll({ chain, state: memory.state, answers, now });
  const unasked = voters.filter(({ name, isAvailable }) => isAvailable && !answers.some(({ node }) => node === name));
  // Once the poll is settled, the last dissenters are still asked, to see whether they have come round.
  const wanted = tally.areProposalsAgreed ? unasked.filter(({ name }) => memory.dissenters?.includes(name)) : unasked;
  const node = answers.length < NODES_PER_POLL ? nodeToAsk(wanted, memory.failures) : null;
  return node === null ? endOf(input, tally) : { kind: 'ask', node };
}

function endOf({ memory, voters, answers, now }: PollInput<Voter>, tally: PollTally): PollEnd {
  const { usable, errors, agreeing, agreed } = tally;
  const { state } = memory;
  const lone = usable.length === 1 ? usable[0] : undefined;
  const aloneSince = lone ? (memory.aloneSince ?? now) : null;
  const able = voters.length - errors.filter(({ error }) => NO_ENDPOINT.test(error)).length;
  const isBelievedAlone = able <= 1 || (able === 2 && now - (aloneSince ?? now) >= ALONE_AFTER_MS);
  const accepted = agreed ?? (lone && isBelievedAlone ? lone.reading : null);
  const dissenting = usable.filter((answer) => {
    // At a fork, one node has applied the plan while the others still wait for their swap.
    if (state !== null && wasApplied(state, answer.reading)) return false;
    if (agreed !== null) return !agreeing.includes(answer);
    return accepted === null && !isSamePlan(answer.reading.plan, state?.plan ?? null);
  });
  const dissenters = dissenting.map(({ node }) => node);
  // Missing a poll is not agreeing.
  const unheard = (memory.dissenters ?? []).filter(
    (name) => voters.some((one) => one.name === name) && !usable.some(({ node }) => node === name),
  );
  const asked = answers.map(({ node }) => node);
  const failures = failuresAfter(memory.failures, asked, [...errors.map(({ node }) => node), ...dissenters], now);
  const after = accepted
    ? { ...nextState(state, accepted), readAt: now, isConfirmed: agreed !== null }
    : state && { readAt: now, ...state };
  const unconfirmed = lone && `Only ${lone.node} could be asked, so nothing confirms what it reports.`;
  const outvoted = dissenting.length > 0 ? `Outvoted: ${claimsOf(dissenting)}.` : null;
  return {
    kind: 'end',
    memory: { state: after, failures, dissenters: [...dissenters, ...unheard], aloneSince },
    accepted,
    error: accepted === null ? whyNone(tally) : proposalsTrouble(accepted),
    warning: accepted && (unconfirmed ?? outvoted),
    disputes: dissenting
      .filter(({ node }) => memory.dissenters?.includes(node))
      .map(({ node, reading }) => ({ node, claim: planText(reading.plan) })),
  };
}

function proposalsTrouble({ proposalsError }: GovernanceReading): string | null {
  return proposalsError && `The plan was read, but not every proposal: ${proposalsError}.`;
}

function whyNone({ usable, errors }: PollTally): string {
  if (usable.length > 1) return `Nodes disagree about the plan: ${claimsOf(usable)}.`;
  const reasons = errors.map(({ node, error }) => `${node}: ${error}`).join('; ');
  if (usable.length === 0) return `No node gave a usable answer. ${reasons}.`;
  return `${claimsOf(usable)}, but no second node confirms it. ${reasons || 'The others are offline or stopped'}.`;
}

function claimsOf(answers: readonly Answered[]): string {
  return answers.map(({ node, reading }) => `${node} reports ${planText(reading.plan)}`).join('; ');
}

function planText(plan: ChainPlan | null): string {
  if (plan === null) return 'no plan';
  return `the plan ${JSON.stringify(plan.name.slice(0, 100) || `app version ${plan.appVersion}`)} at height ${plan.height}`;
}
