import { isSigned, MARKS, readTurns, TURNS_KEPT, type Turns } from './turns.ts';

/** How often a validator misses. Its longest outage is left out, because one restart or pause is not a rate. */
export interface MissRate {
  readonly missed: number;
  readonly turns: number;
  readonly outages: number;
}

/** Fewer may be bad luck, or a restart and its rollback. */
const OUTAGES = 3;

function dueTurns(marks: string): string {
  return [...marks].filter((mark) => mark === MARKS.missed || isSigned(mark)).join('');
}

export function missRate(marks: string): MissRate {
  const due = dueTurns(marks);
  const [longest = '', ...others] = (due.match(/M+/g) ?? []).toSorted((a, b) => b.length - a.length);
  return { missed: others.join('').length, turns: due.length - longest.length, outages: others.length };
}

/** From 0 to 1. A few turns without a miss do not prove that it never misses. */
export function missedShare(marks: string): number {
  const { missed, turns } = missRate(marks);
  return (missed + 1) / (turns + 10);
}

/** Such as `16 of its last 40`. */
export function missedOf(marks: string): string {
  const due = dueTurns(marks);
  return `${due.split(MARKS.missed).length - 1} of its last ${due.length}`;
}

/** The least rise of the share that matters, and by how many standard deviations it must exceed chance. */
const CLEARLY = { share: 0.15, deviations: 3.5 } as const;
/** A smaller rise that has not become clear within this many turns is left to the watch. */
const ENOUGH_TURNS = 60;
/** Among fewer turns, even one outage may be the first of many. */
const FEW_TURNS = 15;

/**
 * Whether a validator misses more turns than `usualShare` explains.
 * @returns `unclear` if it seems so, and further turns will tell
 */
export function compareMisses(marks: string, usualShare: number): 'no_worse' | 'unclear' | 'worse' {
  const { missed, turns, outages } = missRate(marks);
  const excess = missed - turns * usualShare;
  // The usual share comes from a sample too.
  const variance = turns * Math.max(usualShare, 0.1) * (1 - usualShare) * (1 + turns / TURNS_KEPT);
  const limit = Math.max(CLEARLY.share * turns, CLEARLY.deviations * Math.sqrt(variance));
  if (outages >= OUTAGES && excess >= limit) return 'worse';
  if (outages === 0) return turns < FEW_TURNS && marks.includes(MARKS.missed) ? 'unclear' : 'no_worse';
  // Without its longest outage, a short sample of a bad release can look as good as usual.
  const due = dueTurns(marks).length;
  const seemsWorse = (due - turns + missed) / due > usualShare + 0.1;
  return turns < (seemsWorse ? ENOUGH_TURNS : 2 * FEW_TURNS) ? 'unclear' : 'no_worse';
}

/** `missesOften` is false with fewer misses than this. */
export const MANY_MISSES = 11;

/** Chance seldom gives several misses in a row, so fewer of those show that something is wrong. */
const SINGLE_MISS = /(?<!M)M(?!M)/g;

export const RECENT_TURNS = 40;

/**
 * Whether it still misses so many turns that it is unwell, whatever it did before. A share near the limit crosses it
 * with every outage, so it is enough that one of the recent turns has reached it.
 */
export function missesOften(marks: string): boolean {
  if (!marks.slice(-15).includes(MARKS.missed)) return false;
  const isRecentMiss = (mark: string, index: number): boolean =>
    mark === MARKS.missed && index >= marks.length - RECENT_TURNS;
  return [...marks].some((mark, index) => isRecentMiss(mark, index) && hasMissedMany(marks.slice(0, index + 1)));
}

/** With blocks of up to 6 s, this is false half a minute after a validator has recovered. */
export function hasJustMissed({ turns }: Pick<Turns, 'turns'>): boolean {
  return readTurns(turns).slice(-5).includes(MARKS.missed);
}

function hasMissedMany(marks: string): boolean {
  const exceeds = (turns: string, limit: number): boolean => {
    const { missed, outages } = missRate(turns);
    return outages >= OUTAGES && missed >= limit;
  };
  const recent = dueTurns(marks.slice(-RECENT_TURNS));
  return exceeds(recent.replace(SINGLE_MISS, MARKS.signed), 8) || exceeds(recent, 14) || exceeds(marks.slice(-100), 25);
}
