import type { SigningFacts } from './signing.ts';
import { isSigned, MARKS, type TurnUnit, turnCount } from './turns.ts';

/** What an attempt cost a validator. */
export interface MissedTurns {
  readonly count: number;
  readonly unit: TurnUnit;
  /** Some turns were not read, or it has not signed again. */
  readonly atLeast: boolean;
  /** It has signed again, so the count will not grow. */
  readonly isFinal: boolean;
}

/**
 * Counts the turns that were missed after the report `before`, up to the first signature at `endsFrom` or later.
 * Reports under another key say nothing about this validator.
 * @param reports oldest first
 */
export function countMissed(
  before: Pick<SigningFacts, 'unit' | 'lastTurn' | 'keys'>,
  reports: readonly SigningFacts[],
  endsFrom: number,
): MissedTurns {
  const marks = new Map<number, string>();
  for (const { turns, lastTurn, keys } of reports) {
    if (keys && before.keys && keys.identity !== before.keys.identity) continue;
    for (const [index, mark] of [...turns].entries()) {
      const turn = lastTurn - turns.length + 1 + index;
      if (turn > before.lastTurn && mark !== MARKS.unread) marks.set(turn, mark);
    }
  }
  const sorted = [...marks].sort(([a], [b]) => a - b);
  const end = sorted.find(([turn, mark]) => turn >= endsFrom && isSigned(mark))?.[0];
  const counted = sorted.filter(([turn]) => turn <= (end ?? turn));
  return {
    count: counted.filter(([, mark]) => mark === MARKS.missed).length,
    unit: before.unit,
    atLeast: end === undefined || counted.length < end - before.lastTurn,
    isFinal: end !== undefined,
  };
}

/** Such as `at least 3 blocks`. */
export function missedText({ count, unit, atLeast }: Omit<MissedTurns, 'isFinal'>): string {
  return `${atLeast ? 'at least ' : ''}${turnCount(count, unit)}`;
}
