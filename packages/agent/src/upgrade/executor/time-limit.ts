import { AgentError } from '../../errors/agent-error.ts';

/** How long after its timeout work is abandoned, because a system call can hang forever (on dead NFS, say). */
const GRACE_MS = 10_000;

/**
 * Runs `work` with a timeout. The signal aborts at the timeout, and the error that `work` then throws is passed on, so
 * that an adapter's own error (`stop_overrun`) reaches the operator.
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
  const late = new AgentError('action_timeout', `${name} timed out after ${budgetMs} ms`);
  const timers: NodeJS.Timeout[] = [];
  const givenUp = new Promise<never>((_, reject) => {
    timers.push(setTimeout(() => controller.abort(late), budgetMs));
    timers.push(setTimeout(() => reject(late), budgetMs + graceMs));
  });
  try {
    return await Promise.race([work(controller.signal), givenUp]);
  } catch (error) {
    const onlyAborted = error instanceof Error && error.name === 'AbortError';
    throw controller.signal.aborted && onlyAborted ? late : error;
  } finally {
    for (const timer of timers) clearTimeout(timer);
  }
}
