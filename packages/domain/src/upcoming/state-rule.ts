import { isEndedRollout } from '../state/rollout-status.ts';
import type { RolloutFacts } from './calendar-facts.ts';
import type { FleetProgress } from './fleet-progress.ts';
import type { CancelCause, UpcomingState } from './upcoming-state.ts';

/** How long nodes may be behind before an upgrade is missed. Cosmovisor needs a moment to swap them without us. */
export const MISSED_AFTER_MS = 120_000;

export interface StateInput {
  readonly previous: UpcomingState | null;
  readonly cancelCause: CancelCause | null;
  /** It is being voted on, or its plan has no height yet. */
  readonly undecided: boolean;
  readonly hasDate: boolean;
  /** It is a fork at a height, for which a known release makes no node ready. */
  readonly isFork: boolean;
  /** How long ago its height or deadline was reached; null if it was not. */
  readonly overdueMs: number | null;
  /** Nothing but its rollouts says that there is an upgrade. */
  readonly onlyRollouts: boolean;
  readonly hasManifest: boolean;
  readonly hasUsableDraft: boolean;
  /** Oldest first. */
  readonly rollouts: readonly RolloutFacts[];
  readonly progress: FleetProgress;
}

/** The first rule that matches. */
export function stateOf(input: StateInput): UpcomingState {
  const { cancelCause, undecided, hasDate, overdueMs, onlyRollouts, hasManifest, hasUsableDraft, rollouts } = input;
  const active = rollouts.filter(({ status }) => !isEndedRollout(status));
  if (cancelCause !== null) return 'cancelled';
  if (active.length === 0 && isDone(input)) return 'done';
  if (active.some((rollout) => isRunning(rollout, input))) return 'running';
  if (undecided) return 'proposed';
  const isLate = overdueMs !== null && overdueMs >= MISSED_AFTER_MS && input.progress.behind.length > 0;
  if (isLate || (onlyRollouts && active.length === 0)) return 'missed';
  if (active.some(({ stage, targets }) => stage && targets.length > 0)) return 'staged';
  if (hasManifest || active.length > 0) return input.isFork ? 'scheduled' : 'ready';
  if (!hasUsableDraft) return 'needs_binary';
  return hasDate ? 'scheduled' : 'ready';
}

function isDone({ previous, onlyRollouts, rollouts, progress }: StateInput): boolean {
  const last = rollouts.findLast(({ status }) => status !== 'canceled')?.status;
  if (onlyRollouts) return last === 'completed';
  // A node that joins later with an old version does not bring the upgrade back.
  if (previous === 'done' && last !== 'rolled_back') return true;
  return progress.total > 0 && progress.behind.length === 0;
}

function isRunning({ targets, underway, stage, height, startAt }: RolloutFacts, { overdueMs }: StateInput): boolean {
  if (targets.some(({ progress }) => progress !== 'waiting' && progress !== 'staged')) return true;
  return underway && (overdueMs !== null || (!stage && height === null && startAt === null));
}

export const CANCELLED_TEXT: Readonly<Record<CancelCause, string>> = {
  withdrawn: 'withdrawn',
  replaced: 'replaced by another plan',
  superseded: 'superseded by a newer release',
  dismissed: 'dismissed',
};

/**
 * How ready the fleet is, in a few words. It contains no announced text.
 * @param obstacle the code of the problem that makes its draft unusable; null if there is no such draft
 */
export function readinessOf(state: UpcomingState, input: StateInput, obstacle: string | null): string {
  const { total, staged, upgraded } = input.progress;
  const active = input.rollouts.findLast(({ status }) => !isEndedRollout(status));
  const paused = active?.status === 'paused' ? ', rollout paused' : '';
  if (state === 'cancelled') return CANCELLED_TEXT[input.cancelCause ?? 'withdrawn'];
  if (state === 'done' || state === 'running' || state === 'missed')
    return `upgraded on ${upgraded} of ${total}${paused}`;
  if (active?.stage && active.targets.length > 0) return `staged on ${staged} of ${total}${paused}`;
  if (active?.underway) return 'rollout scheduled';
  if (active) return active.status === 'paused' ? 'rollout paused' : 'rollout not started';
  if (upgraded > 0) return `upgraded on ${upgraded} of ${total}`;
  if (input.hasManifest) return 'manifest ready, no rollout yet';
  if (input.hasUsableDraft) return 'draft ready to adopt';
  if (obstacle === 'height_missing') return 'binary known, no height yet';
  if (obstacle === 'checksum_missing') return 'no checksum yet';
  return obstacle === null ? 'no binary yet' : 'draft cannot be used';
}
