import type { ReasonSeverity } from '../reasons/reason-definition.ts';
import { isClosed, type UpcomingState } from './upcoming-state.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

export interface ReminderStep {
  readonly level: number;
  /** The step applies once the upgrade is at most this far away. */
  readonly withinMs: number;
  readonly severity: ReasonSeverity;
}

export const REMINDER_STEPS = [
  { level: 0, withinMs: Number.POSITIVE_INFINITY, severity: 'warning' },
  { level: 1, withinMs: 24 * HOUR_MS, severity: 'warning' },
  { level: 2, withinMs: 6 * HOUR_MS, severity: 'critical' },
  { level: 3, withinMs: HOUR_MS, severity: 'critical' },
  // No estimate leads to this step, only `isLeftAtFork`.
  { level: 4, withinMs: Number.NEGATIVE_INFINITY, severity: 'critical' },
] as const satisfies readonly ReminderStep[];
const [AT_ONCE, DAY_BEFORE, FIRST_CRITICAL, LAST] = REMINDER_STEPS;
export const AT_THE_FORK = REMINDER_STEPS[4];

/** An upgrade that changed this recently is being worked on, for example by automatic staging. */
const SETTLE_MS = 2 * MINUTE_MS;
/** Within the last step, changes delay a reminder for at most this long, because a flapping node never settles. */
const MOST_DELAY_MS = 15 * MINUTE_MS;
/** An upgrade that was ready and no longer is repeats its reminder at most this often. */
const REPEAT_MS = 10 * MINUTE_MS;
/** Nodes that break within this time of a reminder are collected into the next one. */
const GROUP_MS = 30_000;
/** Long enough for the calendar to notice that a node has become ready. */
const LEAST_DELAY_MS = 5_000;

/** Times are epoch milliseconds. */
export interface ReminderFacts {
  readonly state: UpcomingState;
  readonly prepared: boolean;
  /** Whether it has a height or a deadline. A mere release can wait. */
  readonly dated: boolean;
  /** Whether a manifest or a usable draft names its binary. */
  readonly hasBinary: boolean;
  /** Null while the block rate is unknown. */
  readonly expectedAt: number | null;
  /** Without `expectedAt`: nothing rules out that the height comes within hours. */
  readonly mayBeNear?: boolean;
  /** When a staging last failed for good, or a node lost its arming; null or omitted if neither is the case now. */
  readonly brokeAt?: number | null;
  /** The chain has come to the fork's height, and a node is not armed. */
  readonly isLeftAtFork?: boolean;
  /** Every node that is not ready is restarting, reconnecting or in its swap. */
  readonly isInTransition?: boolean;
  readonly changedAt: number;
  readonly stateChangedAt: number;
}

/** The most urgent reminder that has been raised for the upgrade at its present height or deadline. */
export interface LastReminder {
  readonly level: number;
  readonly open: boolean;
  readonly openedAt?: number;
  /** A node has broken that it did not report. */
  readonly isOutdated?: boolean;
  /** When it ended because nothing was missing any more. Null if it is open, or if a person resolved it. */
  readonly clearedAt: number | null;
  /** When a person resolved it. */
  readonly silencedAt?: number | null;
}

/** Whether something that could be ready is not. A reminder stays open for as long as this holds. */
export function isUnready({ state, prepared, dated, hasBinary }: ReminderFacts): boolean {
  if (!dated || prepared || isClosed(state)) return false;
  // Nobody stages a proposal before it has passed.
  return state !== 'proposed' || !hasBinary;
}

/** The reminder to raise now, if any. Levels only rise, so an estimate that jitters around a step repeats nothing. */
export function dueReminder(facts: ReminderFacts, last: LastReminder | null, now: number): ReminderStep | null {
  if (facts.isInTransition) return null;
  const hasNews = last?.open && last.isOutdated && now - (last.openedAt ?? 0) >= shortened(GROUP_MS, facts, now);
  if (facts.isLeftAtFork && isUnready(facts)) {
    return last?.level === AT_THE_FORK.level && last.clearedAt === null && !hasNews ? null : AT_THE_FORK;
  }
  // An upgrade may be missed when it is first seen, long after anything could have been done.
  const step = isUnready(facts) && facts.state !== 'missed' ? stepOf(facts, now) : null;
  if (step === null) return null;
  const highest = REMINDER_STEPS[Math.max(step.level, last?.level ?? 0)] ?? step;
  if (last?.open) return step.level > last.level || hasNews ? highest : null;
  const { brokeAt = null } = facts;
  const isSilenced = last !== null && last.clearedAt === null && (last.silencedAt ?? now) >= (brokeAt ?? 0);
  if (brokeAt !== null && !isSilenced) return highest;
  if (isInProgress(facts, step, now)) return null;
  if (last === null || step.level > last.level) return step;
  const repeats = last.clearedAt !== null && now - last.clearedAt >= shortened(REPEAT_MS, facts, now);
  return repeats && step.level === last.level ? step : null;
}

function stepOf(facts: ReminderFacts, now: number): ReminderStep | null {
  const { state, hasBinary, expectedAt, brokeAt = null, mayBeNear = false } = facts;
  const left = expectedAt === null ? Number.POSITIVE_INFINITY : expectedAt - now;
  // Anyone can submit a proposal, so one never pages.
  if (state === 'proposed') return left <= DAY_BEFORE.withinMs ? DAY_BEFORE : null;
  if (expectedAt === null && (mayBeNear || brokeAt !== null)) return FIRST_CRITICAL;
  const step = REMINDER_STEPS.findLast(({ withinMs }) => left <= withinMs) ?? AT_ONCE;
  return step === AT_ONCE && hasBinary && brokeAt === null ? null : step;
}

function isInProgress(facts: ReminderFacts, step: ReminderStep, now: number): boolean {
  const { hasBinary, changedAt, stateChangedAt } = facts;
  if (!hasBinary || (step === LAST && now - stateChangedAt >= MOST_DELAY_MS)) return false;
  return now - changedAt < shortened(SETTLE_MS, facts, now);
}

/** No delay takes more than a third of the time that is left to act. */
function shortened(delayMs: number, { expectedAt }: ReminderFacts, now: number): number {
  return expectedAt === null ? delayMs : Math.min(delayMs, Math.max(LEAST_DELAY_MS, (expectedAt - now) / 3));
}
