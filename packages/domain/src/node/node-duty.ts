import { renderDuration } from '../time/duration-text.ts';

/** The poll interval when it is unknown when a node will be free, in milliseconds. */
const ASK_AGAIN_MS = 10_000;
/** An estimate is rechecked at least this often, because duty slots can move. */
const LONGEST_WAIT_MS = 60_000;

/**
 * How long until a node on duty is checked again, in milliseconds.
 * @param waitSeconds the estimated time until it is free; null if there is no estimate
 */
export function askAgainInMs(waitSeconds: number | null): number {
  return waitSeconds === null ? ASK_AGAIN_MS : Math.min(Math.max(waitSeconds * 1000, 1_000), LONGEST_WAIT_MS);
}

/** Seconds until the node is free, where a command's output has a line `free_in_seconds=340`; the last one counts. */
export function freeInSeconds(output: string): number | null {
  const said = [...output.matchAll(/^free_in_seconds=(\d{1,9}(?:\.\d+)?)\s*$/gm)].at(-1)?.[1];
  return said === undefined ? null : Number(said);
}

/** For example `its next free window starts in about 5 min`. */
export function nextWindowText(waitSeconds: number | null): string {
  if (waitSeconds === null) return 'its next free window is unknown';
  return `its next free window starts in about ${renderDuration(waitSeconds * 1000)}`;
}

/** One duty of a node, evaluated with the chain's expression on the node's latest heartbeat. */
export interface NodeDuty {
  readonly name: string;
  /** Whether this duty allows stopping the node now; null if unknown. */
  readonly free: boolean | null;
  /** Seconds until it is free, where the chain has an expression for it; null: not known. */
  readonly waitSeconds: number | null;
  /** Metrics that the expression reads and that the node did not report. */
  readonly missing: readonly string[];
}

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
