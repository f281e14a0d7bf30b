import type { DutyWindow } from '../node/node-duty.ts';

/** How long a validator is assumed to be away for a restart, until it has peers and signs again. */
export const RESTART_MS = 30_000;
/** No stop waits longer than this for a better moment. */
export const LONGEST_MOMENT_WAIT_MS = 60_000;

export type Duty = Pick<DutyWindow, 'from' | 'until'>;

/** All in the unit of the duties, which may be milliseconds or blocks. */
export interface StopRange {
  readonly now: number;
  readonly latest: number;
  /** How long the restart takes. More time than this until the next duty is no better. */
  readonly restart: number;
}

/**
 * The earliest moment in the range that leaves the most time until the next duty.
 * @param kinds the duties of each kind, the most valuable first. A later kind only decides between equal moments.
 */
export function bestMoment(kinds: readonly (readonly Duty[])[], { now, latest, restart }: StopRange): number {
  const ends = kinds.flatMap((duties) => duties.map(({ until }) => until)).filter((end) => end > now && end <= latest);
  let moments = [now, ...ends];
  for (const duties of kinds) {
    const freeTimes = moments.map((moment) => Math.min(freeTime(duties, moment), restart));
    const most = Math.max(...freeTimes);
    moments = moments.filter((_, index) => freeTimes[index] === most);
  }
  return Math.min(...moments);
}

/** The time until the next duty. It is 0 during one. */
function freeTime(duties: readonly Duty[], moment: number): number {
  return Math.max(0, Math.min(...duties.filter(({ until }) => until > moment).map(({ from }) => from - moment)));
}
