/** Each open proposal costs a request per poll, and anyone can submit one. */
export const MAX_OPEN_PROPOSALS = 20;

export const PROPOSAL_STATUSES = ['deposit', 'voting', 'passed', 'rejected', 'failed'] as const;

/** An upgrade that a chain has scheduled, or that a proposal would schedule. */
export interface ChainPlan {
  /** Empty for Celestia's signal, which has an application version instead. */
  readonly name: string;
  readonly height: number;
  readonly info: string;
  readonly appVersion: number | null;
}

export interface UpgradeProposal {
  readonly id: number;
  readonly status: (typeof PROPOSAL_STATUSES)[number];
  readonly title: string;
  readonly summary: string;
  readonly votingEndsAt: number | null;
  /** Null if it cancels the scheduled plan. */
  readonly plan: ChainPlan | null;
}

/** What is known of a chain's governance at one height. */
export interface GovernanceState {
  /** The chain ID that its nodes report. */
  readonly network: string;
  readonly height: number;
  readonly plan: ChainPlan | null;
  /** The open proposals, and the one that scheduled the plan. */
  readonly proposals: readonly UpgradeProposal[];
  /** Proposals up to this number have been read. */
  readonly lastProposal: number | null;
  /** When it was read, in epoch milliseconds. Absent in a reading, and in a state that 0.2.0 stored. */
  readonly readAt?: number;
  /** False if it is the word of a single node. */
  readonly isConfirmed?: boolean;
}

/** One node's answer to a query that was made from the last state. Its proposals are those that are new or open. */
export interface GovernanceReading extends GovernanceState {
  readonly blockTime: number;
  readonly knownPlanApplied: boolean;
  readonly removedProposals: readonly number[];
  readonly moreProposals: boolean;
  readonly proposalsError: string | null;
}

export function isOpen({ status }: UpgradeProposal): boolean {
  return status === 'deposit' || status === 'voting';
}

export function isSamePlan(one: ChainPlan | null, other: ChainPlan | null): boolean {
  if (one === null || other === null) return one === other;
  const { name, height, info, appVersion } = other;
  return one.name === name && one.height === height && one.info === info && one.appVersion === appVersion;
}

/** Whether the reading shows that the state's plan has been carried out. */
export function wasApplied({ plan }: GovernanceState, reading: GovernanceReading): boolean {
  if (plan === null || isSamePlan(plan, reading.plan)) return false;
  return plan.appVersion === null ? reading.knownPlanApplied : reading.height >= plan.height;
}

/** The state after an accepted reading. A proposal that could not be read again stays as it was. */
export function nextState(state: GovernanceState | null, reading: GovernanceReading): GovernanceState {
  const { network, height, plan } = reading;
  // Another network has its own proposal numbers.
  if (state !== null && state.network !== network) return { network, height, plan, proposals: [], lastProposal: null };
  const byId = new Map([...(state?.proposals ?? []), ...reading.proposals].map((one) => [one.id, one]));
  for (const id of reading.removedProposals) byId.delete(id);
  const newestFirst = [...byId.values()].sort((a, b) => b.id - a.id);
  const open = newestFirst
    // A plan whose height has passed, or is 0, cannot be scheduled.
    .filter((one) => isOpen(one) && (one.plan === null || one.plan.height > height))
    .sort((a, b) => Number(b.status === 'voting') - Number(a.status === 'voting'))
    .slice(0, MAX_OPEN_PROPOSALS);
  const origin = plan && newestFirst.find((one) => one.status === 'passed' && isSamePlan(one.plan, plan));
  const lastProposal = reading.lastProposal ?? state?.lastProposal ?? null;
  return { network, height, plan, proposals: origin ? [origin, ...open] : open, lastProposal };
}
