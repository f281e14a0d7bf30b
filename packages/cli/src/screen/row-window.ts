/** The visible part of a list of rows. */
export interface RowWindow {
  /** Index of the first visible row. */
  readonly first: number;
  /** Number of visible rows. */
  readonly height: number;
}

/** Scrolls by `by` rows, within the bounds of `count` rows. */
export function moveWindow({ first, height }: RowWindow, by: number, count: number): RowWindow {
  const last = Math.max(0, count - height);
  return { first: Math.min(last, Math.max(0, first + by)), height };
}

/** The visible rows. */
export function inSight<Row>(rows: readonly Row[], { first, height }: RowWindow): readonly Row[] {
  return rows.slice(first, first + height);
}

/** `rows 11 to 30 of 10000`; empty if all rows are visible. */
export function windowText({ first, height }: RowWindow, count: number): string {
  return count <= height ? '' : `rows ${first + 1} to ${Math.min(count, first + height)} of ${count}`;
}
