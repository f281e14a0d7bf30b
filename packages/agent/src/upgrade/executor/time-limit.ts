import { AgentError } from '../../errors/agent-error.ts';
import { observingProgress } from '../../host/work-progress.ts';

/** How long after its timeout work is abandoned, because a system call can hang forever (on dead NFS, say). */
const GRACE_MS = 10_000;

/** An undo that gives up leaves the node down, and a slow disk shows no progress while it flushes a file. */
export const UNDO_TIMEOUT_MS = 600_000;

/** The control plane gives up on a command that is past its deadline and has reported no progress for a minute. */
const REPORT_EVERY_MS = 20_000;

/**
 * Runs `work` until it has made no progress for `budgetMs`. Hashing, copying and new API calls are progress; waiting
 * and polling are not. The signal aborts at the timeout, and the error that `work` then throws is passed on, so that an
 * adapter's own error (`stop_overrun`) reaches the operator.
 * @param budgetMs null for no limit
 * @throws AgentError `action_timeout` if the work throws only an AbortError, or does not respond
 */
export async function withinBudget<T>(
  name: string,
  budgetMs: number | null,
  work: (signal: AbortSignal) => Promise<T>,
  graceMs = GRACE_MS,
): Promise<T> {
  const controller = new AbortController();
  if (budgetMs === null) return work(controller.signal);
  const late = new AgentError('action_timeout', `${name} timed out after ${budgetMs} ms without progress`);
  let timer: NodeJS.Timeout | undefined;
  const givenUp = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      timer = setTimeout(() => reject(late), graceMs);
      controller.abort(late);
    }, budgetMs);
  });
  try {
    // Progress renews the grace period too, so that no undo begins beside work that is still writing.
    return await observingProgress({ onProgress: () => timer?.refresh() }, () =>
      Promise.race([work(controller.signal), givenUp]),
    );
  } catch (error) {
    const onlyAborted = error instanceof Error && error.name === 'AbortError';
    throw controller.signal.aborted && onlyAborted ? late : error;
  } finally {
    clearTimeout(timer);
  }
}

/** Gives each call that `undo` makes to the service manager or to a tool the timeout of an undo. */
export function withUndoTimeouts<T>(undo: () => Promise<T>): Promise<T> {
  return observingProgress({ minCallTimeoutMs: UNDO_TIMEOUT_MS }, undo);
}

/** Repeats the latest report while `work` makes progress, so that the control plane extends the command's deadline. */
export function repeatingReports<Report, T>(
  send: (report: Report) => void,
  work: (send: (report: Report) => void) => Promise<T>,
): Promise<T> {
  let latest: { readonly report: Report; readonly atMs: number } | undefined;
  const remember = (report: Report): void => {
    latest = { report, atMs: performance.now() };
    send(report);
  };
  const onProgress = (): void => {
    if (latest && performance.now() - latest.atMs >= REPORT_EVERY_MS) remember(latest.report);
  };
  return observingProgress({ onProgress }, () => work(remember));
}
