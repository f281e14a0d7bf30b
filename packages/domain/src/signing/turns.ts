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

/** Without the turns that were not read. */
export function readTurns(turns: string): string {
  return turns.replaceAll(MARKS.unread, '');
}

/** How many turns were missed since the last one that was signed or not due. */
export function missedInARow(turns: string): number {
  const read = [...readTurns(turns)];
  return read.length - 1 - read.findLastIndex((mark) => mark !== MARKS.missed);
}

/** A validator that has missed this many turns in a row is not signing. Fewer are normal on a busy network. */
export const MISS_LIMIT: Readonly<Record<TurnUnit, number>> = { block: 5, epoch: 2, check: 3 };

const FLAPPING = { window: 40, outages: 4 } as const;

/** Whether it keeps missing more turns than it signs. The outages of a restart and a rollback are too few for that. */
export function missesMost(turns: string): boolean {
  const recent = readTurns(turns).slice(-FLAPPING.window);
  const outages = recent.match(/M+/g) ?? [];
  return outages.length >= FLAPPING.outages && outages.join('').length > FLAPPING.window / 2;
}

/** Such as `1 block` or `3 epochs`. */
export function turnCount(count: number, unit: TurnUnit): string {
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}
