import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { isSamePlanName, type PlanFile } from '../../runtime/service/plan-file.ts';
import { type HaltMessage, isBacked } from './halt-message.ts';
import type { RecalledHeights } from './recalled-heights.ts';

/** A service that is not restarted within this time has exited permanently. */
export const EXIT_GRACE_MS = 3_000;
/** A slow block is also stored and not applied for a while. */
export const UNAPPLIED_MS = 15_000;
/** Without a height metric, how long a node must write nothing after its plan file. */
export const QUIET_MS = 10_000;
/** Near its fork a node is asked ten times a second, so it makes few blocks between its last answer and its exit. */
const UNSEEN_BLOCKS = 3;

/** A height at which the old version is to be swapped, as the host can see it. */
export interface Activation {
  /** The announced height. The last block of the old version, which is one less, also works. */
  readonly height: number;
  /** Upgrade's name in the node's plan file; null: the node stops by itself, or goes on past the height. */
  readonly planName: string | null;
  /** Metric that has the node's height; null: none is known. */
  readonly heightMetric: string | null;
  /** The profile's JSON probes, one of which may provide that metric. */
  readonly probes?: readonly Probe[];
  /** The expiry, in milliseconds since the epoch on the host's clock; null: never. */
  readonly expiresAtMs: number | null;
}

/** What is known of a node after one poll. */
export interface NodeSight {
  /** The last applied block, as read now or before; null: never read. */
  readonly height: number | null;
  /** Null while the node runs. */
  readonly exit: NodeExit | null;
  readonly plan: SeenPlan | null;
  readonly haltMessage: HaltMessage | null;
  /** Only for a node that has logged a halt and does not answer. */
  readonly recalled?: RecalledHeights;
  /** How long the block after `height` has been in the block store without being applied; 0: it is not. */
  readonly unappliedForMs: number;
  /** An earlier attempt has swapped this node for the same fork, so this request carries a fixed binary. */
  readonly swappedBefore: boolean;
  /** Cosmovisor has switched to the staged release, and only the check of the result is left. */
  readonly switched: boolean;
}

export interface NodeExit {
  readonly downForMs: number;
  /**
   * `stopped`: by somebody. `final`: by itself, and nothing restarts it. `restarting`: the runtime will start it again.
   * `looping`: it did, and the node exited again without a new block.
   */
  readonly kind: 'stopped' | 'final' | 'restarting' | 'looping';
  /** The chain had paused before, so the exit did not follow from a block. */
  readonly duringPause: boolean;
}

export interface SeenPlan extends PlanFile {
  /** Written since the upgrade was staged: that of the last upgrade stays there for good. */
  readonly isNew: boolean;
  /** As far as the host shows, writing this file was the last thing that the node did. */
  readonly isLastWrite: boolean;
}

export type Verdict =
  | { readonly kind: 'wait' }
  /** The request was not renewed in time, and is never acted on. */
  | { readonly kind: 'lapsed' }
  | { readonly kind: 'swap'; readonly why: string }
  /** The node names a different plan or height than the request. This is reported, not acted on. */
  | { readonly kind: 'other_plan'; readonly message: string };

/**
 * Whether to swap now. That requires positive evidence that the old binary has stopped for this fork, or is past it. A
 * stalled height is not evidence, because a new binary that starts one block early crashes.
 */
export function evaluateActivation(activation: Activation, seen: NodeSight, nowMs: number): Verdict {
  const { planName, expiresAtMs } = activation;
  if (seen.switched) return { kind: 'swap', why: 'Cosmovisor has switched to the staged release' };
  if (expiresAtMs !== null && nowMs >= expiresAtMs) return { kind: 'lapsed' };
  const why =
    failedForkEvidence(activation, seen) ??
    (planName === null ? haltEvidence(activation, seen, nowMs) : planEvidence(planName, activation, seen, nowMs));
  if (why !== null) return { kind: 'swap', why };
  const message = mismatch(activation, seen);
  return message === null ? { kind: 'wait' } : { kind: 'other_plan', message };
}

/** Whether the node's height matches the request, which may give the announced height or the block before. */
export function isHeightOf({ height }: Pick<Activation, 'height'>, named: number): boolean {
  return named === height || named === height + 1;
}

function failedForkEvidence({ height }: Activation, seen: NodeSight): string | null {
  if (!seen.swappedBefore) return null;
  const isThere = seen.height === null ? seen.exit !== null : seen.height >= height - 1;
  return isThere ? `an earlier upgrade for height ${height} has failed on this node` : null;
}

/**
 * The name identifies a plan. If the node stops for it at a different height, the request's height was wrong. Only its
 * plan file shows that, because a log can quote the name with whatever height the node is at.
 */
function planEvidence(planName: string, activation: Activation, seen: NodeSight, nowMs: number): string | null {
  const message = currentMessage(seen);
  if (message !== null && isSamePlanName(message.planName, planName) && isHeightOf(activation, message.height)) {
    return `the node logged that it needs the upgrade ${message.planName} at height ${message.height}`;
  }
  const { plan } = seen;
  if (plan === null || !isSamePlanName(plan.name, planName)) return null;
  if (!isHeightOf(activation, plan.height) && !plan.isNew) return null;
  return hasReached(plan, activation, seen, nowMs) ? `the node reached its plan ${plan.name}` : null;
}

function haltEvidence(activation: Activation, seen: NodeSight, nowMs: number): string | null {
  const { height } = activation;
  const { plan, exit } = seen;
  const message = currentMessage(seen);
  if (message !== null && isHeightOf(activation, message.height)) {
    return `the node logged that it halts at height ${message.height}`;
  }
  if (plan !== null && isHeightOf(activation, plan.height) && hasReached(plan, activation, seen, nowMs)) {
    return `the node reached its plan ${plan.name}`;
  }
  if (seen.height === null || seen.height < height - 1) return null;
  if (seen.height > height) return `the node is past height ${height}`;
  if (seen.unappliedForMs >= UNAPPLIED_MS) return `the node stored block ${seen.height + 1} and does not apply it`;
  if (exit === null || exit.kind === 'stopped') return null;
  // One block before the height, the old binary may still have a block to apply: a restart must get its chance.
  const isForGood = exit.kind === 'final' && !exit.duringPause && exit.downForMs >= EXIT_GRACE_MS;
  return seen.height === height || exit.kind === 'looping' || isForGood
    ? `the node exited at height ${seen.height}`
    : null;
}

/** A plan file alone proves nothing: `cosmovisor add-upgrade` writes the same file ahead of the height. */
function hasReached(plan: SeenPlan, { heightMetric }: Activation, seen: NodeSight, nowMs: number): boolean {
  if (seen.height !== null && seen.height >= plan.height - 1) return seen.height <= plan.height;
  if (!plan.isLastWrite) return false;
  // A node that exits takes its metrics with it, so the last height that was read may be some blocks old.
  if (seen.exit !== null) return true;
  return heightMetric === null && nowMs - plan.writtenAtMs >= QUIET_MS;
}

/** The logged halt, if the node's height or its plan file bears it out. */
function currentMessage({ haltMessage: message, height, exit, plan, recalled }: NodeSight): HaltMessage | null {
  if (message === null || (height !== null && height > message.height)) return null;
  if (plan?.isLastWrite && plan.height === message.height && plan.name === message.planName) return message;
  const heights = { height, hasExited: exit !== null, unseenBlocks: UNSEEN_BLOCKS, recalled: recalled ?? null };
  return isBacked(message, heights) ? message : null;
}

/** A node that may have halted unseen needs a person, who can tell. */
function unbackedHalt(activation: Activation, { haltMessage: message, exit }: NodeSight): string | null {
  if (message === null || exit === null || !isHeightOf(activation, message.height)) return null;
  return `the node is down and its log names a halt at height ${message.height}, but it was not seen near that height: nothing was swapped`;
}

function mismatch(activation: Activation, seen: NodeSight): string | null {
  const { height, planName } = activation;
  const { plan } = seen;
  const ours = planName === null ? `is for height ${height}` : `is "${planName}" at height ${height}`;
  if (plan !== null && planName !== null) {
    const differs = isSamePlanName(plan.name, planName) ? !isHeightOf(activation, plan.height) : plan.isNew;
    if (differs) {
      return `${plan.path} names the plan "${plan.name}" for height ${plan.height}, and this upgrade ${ours}: nothing was swapped`;
    }
  }
  const message = currentMessage(seen);
  if (message === null) return unbackedHalt(activation, seen);
  const what = message.planName === '' ? 'by its halt height' : `for the plan "${message.planName}"`;
  return `the node halted ${what} at height ${message.height}, and this upgrade ${ours}: nothing was swapped`;
}
