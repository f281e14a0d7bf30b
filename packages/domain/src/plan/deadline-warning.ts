import { timeText } from '../timed-fork/node-standing.ts';

/** A time before which a release must be running. Times are epoch milliseconds. */
export interface Deadline {
  readonly at: number;
  readonly isFork: boolean;
  readonly name: string;
  readonly readiness: string;
}

export interface PlannedTimes {
  readonly now: number;
  /** When the first node would start; null if no time is in sight. */
  readonly startAt: number | null;
  /** How long the rollout takes without pauses; null without earlier upgrades to go by. */
  readonly durationMs: number | null;
}

/** Says when a deadline is, and whether the rollout would be late for it. A deadline never holds a rollout back. */
export function deadlineWarning({ at, isFork, name, readiness }: Deadline, times: PlannedTimes): string {
  const { now, startAt, durationMs } = times;
  const when = `${timeText(at)} (${readiness})`;
  if (at <= now) return isFork ? `Fork ${name} activated at ${when}.` : `Upgrade ${name} was due at ${when}.`;
  const fact = isFork
    ? `Fork ${name} activates at ${when}. A release that knows it must be running before then.`
    : `Upgrade ${name} must be running by ${when}.`;
  if (startAt === null) return `${fact} This rollout has no start time in sight, so it may be too late.`;
  if (startAt >= at) return `${fact} This rollout is too late: it starts at ${timeText(startAt)}.`;
  if (durationMs === null) return `${fact} There is no estimate of how long this rollout takes.`;
  const end = Math.ceil((startAt + durationMs) / 1000) * 1000;
  return end > at ? `${fact} This rollout is too late: it is estimated to end at ${timeText(end)}.` : fact;
}
