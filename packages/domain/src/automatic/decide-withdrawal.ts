import type { Fork } from '../fork/fork.ts';
import { type ForkPosition, hasHalted } from '../fork/fork-position.ts';
import type { RolloutStatus } from '../state/rollout-status.ts';
import type { CancelCause } from '../upcoming/upcoming-state.ts';

/** An active rollout, and what has become of the upgrade that it is for. */
export interface WithdrawalFacts {
  readonly status: RolloutStatus;
  /** A policy created it. */
  readonly automatic: boolean;
  /** An attempt has started, or an agent has swapped by itself. */
  readonly hasBegun: boolean;
  /** The height that the rollout waits for, with the plan's name; null for the rollout of a release. */
  readonly fork: Fork | null;
  readonly positions: readonly ForkPosition[];
  readonly cancelCause: CancelCause | null;
  /** The chain's governance is what announced the upgrade, or withdrew it. */
  readonly fromGovernance: boolean;
  /** The draft that a policy adopted has other files now, or an operator's manifest has taken its place. */
  readonly filesChanged: boolean;
  /** The upgrade itself has a height. */
  readonly hasHeight: boolean;
  /** The name of an unfinished upgrade of the chain that has a height. */
  readonly forkAhead: string | null;
  /** A policy stages the forks of these nodes. */
  readonly stagesForks: boolean;
}

export interface Withdrawal {
  /** Both disarm the nodes. A cancel also frees the chain for the next rollout. */
  readonly control: 'cancel' | 'pause';
  /** A clause such as `its upgrade plan was canceled`. */
  readonly why: string;
}

/** How to stop a rollout whose upgrade is no longer what it was created for; null if it goes on. */
export function decideWithdrawal(facts: WithdrawalFacts): Withdrawal | null {
  const withdrawal = facts.fork === null ? releaseWithdrawal(facts) : planWithdrawal(facts.fork, facts);
  return withdrawal?.control === 'pause' && facts.status !== 'running' ? null : withdrawal;
}

/** A person's rollout is only paused, which they can undo, unless a policy needs the chain for the next plan. */
function planWithdrawal(fork: Fork, facts: WithdrawalFacts): Withdrawal | null {
  const why = planChange(facts);
  if (why === null || facts.hasBegun || facts.positions.some((position) => isAtHalt(position, fork))) return null;
  return { control: facts.automatic || facts.stagesForks ? 'cancel' : 'pause', why };
}

/** Other files for the same plan disarm nothing: their rollout replaces this one node by node. */
function planChange({ fromGovernance, cancelCause }: WithdrawalFacts): string | null {
  if (!fromGovernance) return null;
  if (cancelCause === 'withdrawn') return 'its upgrade plan was canceled or rejected';
  return cancelCause === 'replaced' ? 'its upgrade plan was replaced by another' : null;
}

/** Disarming a node that has halted would leave it down. At the height itself, only the next block tells. */
function isAtHalt(position: ForkPosition, fork: Fork): boolean {
  const { height, binaryChanged = false } = position;
  return binaryChanged || height === fork.height - 1 || height === fork.height || hasHalted(position, fork, null);
}

/** A rollout can wait for days for a window or an approval, and a person's own is theirs to stop. */
function releaseWithdrawal(facts: WithdrawalFacts): Withdrawal | null {
  if (!facts.automatic) return null;
  const why = releaseChange(facts);
  if (facts.hasBegun) return why === null ? null : { control: 'pause', why };
  if (why !== null) return { control: 'cancel', why };
  return facts.forkAhead === null ? null : { control: 'cancel', why: `the fork ${facts.forkAhead} goes first` };
}

function releaseChange({ cancelCause, filesChanged, hasHeight }: WithdrawalFacts): string | null {
  if (hasHeight) return 'its release has turned out to be a fork';
  if (filesChanged) return 'other files are now named for its release';
  return cancelCause === 'withdrawn' || cancelCause === 'dismissed' ? `its release was ${cancelCause}` : null;
}
