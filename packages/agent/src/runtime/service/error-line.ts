import { withoutUsage } from '@hoodcloud/domain/text/usage-text';
import { RuntimeError } from '../contract/runtime-adapter.ts';

/** Words that signal a fatal error. A Go panic is followed by a long stack trace. */
const GIVING_UP = /\b(panic|fatal|error|failed|cannot|refus\w+)\b/i;
const PANIC = /^panic:|^fatal error:/i;
const LONGEST = 500;
/** How much of a log to read for the cause of an exit. A client's usage text alone can have a thousand lines. */
export const EXIT_LOG_LINES = 2_000;
/** An error that is further up, and is no panic, is one that the process survived. */
const RECENT_LINES = 200;

/**
 * The line that best explains why a process exited: the last panic, else the last error, else the last line. Undefined
 * if there is no output.
 */
export function errorLine(log: readonly string[]): string | undefined {
  const lines = errorLines(log, RECENT_LINES).filter((line) => line.trim() !== '');
  const panic = lines.findLast((line) => PANIC.test(line));
  return (panic ?? lines.findLast((line) => GIVING_UP.test(line)) ?? lines.at(-1))?.slice(0, LONGEST);
}

/**
 * The log lines that explain why a process exited: the last ones, or those starting at a panic that a long stack trace
 * has pushed further up.
 */
export function errorLines(log: readonly string[], most: number): string[] {
  const lines = withoutUsage(log);
  const panic = lines.findLastIndex((line) => PANIC.test(line));
  const last = lines.length - most;
  const first = Math.max(0, panic === -1 ? last : Math.min(panic, last));
  return lines.slice(first, first + most);
}

export function startFailed(unit: string, cause: string, said?: string): RuntimeError {
  const words = said === undefined ? '' : `; its output: ${said}`;
  return new RuntimeError('start_failed', `${unit} did not stay up: ${cause}${words}`);
}

export function restartedBy(manager: string, restarts: number, tolerated: number): string {
  return `${manager} restarted it${tolerated === 0 ? '' : ` ${restarts} times (the limit is ${tolerated})`}`;
}

/** The verdict from the polls of a start so far. */
export type StartVerdict = { readonly kind: 'stable' | 'wait' } | { readonly kind: 'failed'; readonly cause: string };
