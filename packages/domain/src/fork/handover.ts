import { type Reason, reason } from '../reasons/reasons.ts';
import { isInFlight, type NodeUpgradeStatus } from '../state/node-upgrade-status.ts';
import type { StagedRow, StageState } from './staging.ts';

/** A node's row in another rollout of the same component. Times are epoch milliseconds. */
export interface OtherRow {
  readonly rolloutId: string;
  readonly version: string;
  /** `earlier` and `later` are active rollouts for the same fork, by their creation. */
  readonly role: 'earlier' | 'later' | 'patch';
  readonly setsHaltHeight: boolean;
  readonly status: NodeUpgradeStatus;
  readonly hasAttempt: boolean;
  readonly endedAt: number | null;
  readonly stageState: StageState | null;
  readonly stageChangedAt: number | null;
  /** Of an `activated` row: the swap failed. */
  readonly hasStageError: boolean;
  readonly hasOpenCommand: boolean;
}

export interface HandoverRow extends Pick<StagedRow, 'stageState' | 'stageChangedAt' | 'hasOpenCommand'> {
  /** Its agent keeps an armed release while it works on another. Agents before 0.3.0 discard it. */
  readonly staysArmed: boolean;
  /** It has produced a block after the fork. */
  readonly hasCrossed: boolean;
}

export type Handover =
  /** Another rollout takes the node through the fork. */
  | { readonly kind: 'skip'; readonly reason: Reason }
  /** The host has a later release instead. If that rollout is canceled, this one arms the node again. */
  | { readonly kind: 'replaced'; readonly by: OtherRow }
  /** The agent has discarded the release for other work. */
  | { readonly kind: 'lost'; readonly by: OtherRow }
  /** Other work has changed the host, so its configs and its release are checked again. */
  | { readonly kind: 'renew' }
  /** Another rollout is at work on the host. */
  | { readonly kind: 'wait' }
  /** @param earlier the release that the host is armed with until this one is */
  | { readonly kind: 'free'; readonly earlier: OtherRow | null };

/** What other rollouts mean for a pending node of a fork. A host holds one release, and the latest that works wins. */
export function decideHandover(row: HandoverRow, others: readonly OtherRow[]): Handover {
  const holds = row.stageState === 'armed' || row.stageState === 'staged';
  const taken = others.find(
    (other) => other.role === 'later' && (other.hasAttempt || other.stageState === 'activated'),
  );
  if (taken) return skip('release_replaced', taken);
  if (row.stageState === 'activated') return { kind: 'wait' };
  const crossed = others.find(hasSwappedWell);
  if (crossed) {
    // An agent that was armed with this release just after the other's swap may still swap again.
    const maySwap = row.hasOpenCommand || (row.stageState === 'armed' && !row.hasCrossed);
    return maySwap ? { kind: 'wait' } : skip('crossed_with_earlier_release', crossed);
  }
  const replacement = others.find(hasReplaced);
  if (replacement) return { kind: 'replaced', by: replacement };
  const disturbing = holds && !row.hasOpenCommand ? others.filter((other) => hasDisturbed(other, row)) : [];
  if (disturbing[0] && !row.staysArmed) return { kind: 'lost', by: disturbing[0] };
  if (others.some((other) => other.hasOpenCommand || isInFlight(other.status))) return { kind: 'wait' };
  if (disturbing.some(({ role, stageState }) => role === 'patch' || stageState === 'unstaged'))
    return { kind: 'renew' };
  return { kind: 'free', earlier: others.find(isArmedEarlier) ?? null };
}

/** Whether the host is armed with the release of an earlier rollout. */
export function isArmedEarlier({ role, status, stageState }: OtherRow): boolean {
  return role === 'earlier' && status === 'pending' && stageState === 'armed';
}

/** Whether the host has the release of a later rollout. */
export function hasReplaced({ role, status, stageState }: OtherRow): boolean {
  return role === 'later' && status === 'pending' && (stageState === 'armed' || stageState === 'staged');
}

/** Whether the agent has swapped to the release of an earlier rollout, and the node has started with it. */
export function hasSwappedWell({ role, status, stageState, hasStageError }: OtherRow): boolean {
  return role === 'earlier' && status === 'pending' && stageState === 'activated' && !hasStageError;
}

function hasDisturbed(other: OtherRow, { stageChangedAt }: HandoverRow): boolean {
  const isSince = (at: number | null): boolean => at !== null && stageChangedAt !== null && at > stageChangedAt;
  if (other.role === 'patch') return isInFlight(other.status) || (other.hasAttempt && isSince(other.endedAt));
  // A replacement that was canceled while it was being staged may have taken the release with it.
  const wasRemoved = other.role === 'later' && other.stageState === 'unstaged';
  return (wasRemoved || other.stageState === 'not_ready') && isSince(other.stageChangedAt);
}

function skip(code: 'release_replaced' | 'crossed_with_earlier_release', { version, rolloutId }: OtherRow): Handover {
  return { kind: 'skip', reason: reason(code, { version, rollout: rolloutId }) };
}
