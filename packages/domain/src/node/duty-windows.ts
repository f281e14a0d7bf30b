/** A period in which a node must run. Times are epoch milliseconds. */
export interface DutyWindow {
  readonly from: number;
  readonly until: number;
  /** For example `validator 7 proposes in slot 120`. */
  readonly what: string;
}

/** The first duty that a stop would endanger, and when the node is free. */
export interface BlockingDuty {
  readonly first: DutyWindow;
  readonly freeAt: number;
}

/**
 * Null if the node may be stopped now.
 * @param marginMs how long the node is expected to be down: no duty may start within this time of the stop
 */
export function blockingDuty(windows: readonly DutyWindow[], now: number, marginMs: number): BlockingDuty | null {
  let first: DutyWindow | null = null;
  let freeAt = now;
  for (const window of windows.toSorted((a, b) => a.from - b.from)) {
    if (window.until <= freeAt || window.from > freeAt + marginMs) continue;
    first ??= window;
    freeAt = window.until;
  }
  return first && { first, freeAt };
}
