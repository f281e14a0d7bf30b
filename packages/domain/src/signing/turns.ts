/** What one occasion to sign is. A `check` is the time between two readings of a vote counter or an expression. */
export const TURN_UNITS = ['block', 'epoch', 'check'] as const;
export type TurnUnit = (typeof TURN_UNITS)[number];

/** The letter that stands for each outcome of a turn. */
export const MARKS = {
  signed: 'S',
  proposed: 'P',
  nil: 'N',
  partly: 'F',
  missed: 'M',
  notDue: '-',
  unread: '?',
} as const;
export type Mark = (typeof MARKS)[keyof typeof MARKS];

/** How many turns a report holds at most. */
export const TURNS_KEPT = 100;

/** Consecutive turns. */
export interface Turns {
  /** One mark for each, oldest first. */
  readonly turns: string;
  /** The number of the last one. */
  readonly lastTurn: number;
}

/** A nil vote counts, as it does for jailing: it shows that the key signs. */
export function isSigned(mark: string): boolean {
  return mark === MARKS.signed || mark === MARKS.proposed || mark === MARKS.nil || mark === MARKS.partly;
}

/** The marks of turn `first` and all later ones. */
export function turnsFrom({ turns, lastTurn }: Turns, first: number): string {
  return turns.slice(Math.max(0, turns.length - (lastTurn - first + 1)));
}

/** How many turns were missed since the last one that was signed or not due. */
export function missedInARow(turns: string): number {
  const read = [...turns].filter((mark) => mark !== MARKS.unread);
  return read.length - 1 - read.findLastIndex((mark) => mark !== MARKS.missed);
}
