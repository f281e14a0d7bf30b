import { setTimeout as sleep } from 'node:timers/promises';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { noteProgress } from '../host/work-progress.ts';
import { isKeyUnused } from './key-check.ts';
import type { ManagedService } from './managed-service.ts';
import { type StartRequest, type StartResult, startService } from './start-service.ts';
import { STOP_MS, stopService } from './stop-service.ts';

// After a fork or a one-way migration, an undo leaves the node down. So a release that exits is started again first.

/** The waits before each further start. All are shorter than a failover. */
const BACKOFF_MS = [2_000, 5_000, 15_000];
/** Ends the restarts of a node whose health check never reports a result. */
const CHECK_MS = 24 * 3_600_000;

/**
 * Starts the new release, and repeats that after a crash if the old one cannot run.
 * @param onRepeat gets the error of the first start
 * @throws what `startService` throws
 */
export async function startNewRelease(
  service: ManagedService,
  request: StartRequest,
  isOneWay: () => Promise<boolean>,
  onRepeat: (error: string) => void,
): Promise<StartResult> {
  const result = await startService(service, request).catch(async (error: unknown) => {
    if (!isCrash(error) || !(await isOneWay())) throw error;
    onRepeat(describeError(error).message);
    return startAgain(service, request, error);
  });
  if ((result === 'running' || result === 'activating') && service.canStayDown && (await isOneWay()))
    await service.restartUntil(service.parts.now() + CHECK_MS);
  return result;
}

function isCrash(error: unknown): boolean {
  return describeError(error).code === 'start_failed';
}

/** A node that has to stay down keeps its failure, because nothing has shown that its release works. */
async function startAgain(service: ManagedService, request: StartRequest, first: unknown): Promise<StartResult> {
  const { purpose, budgets, onProgress } = request;
  // A kubelet restarts a pod by itself, and goes on counting its exits.
  const isPod = service.parts.runtime.runtimeType === 'kubernetes';
  let failure = first;
  for (const [index, waitMs] of BACKOFF_MS.entries()) {
    if ((await service.observe(true)).intent.state !== 'run') throw failure;
    onProgress(0, 'the new release has exited and is started again, because the old one cannot run');
    noteProgress();
    await sleep(waitMs);
    const { intent, status } = await service.observe(true);
    if (intent.state !== 'run') throw failure;
    // This ends the service manager's own wait, which may be long. A process that it has started may be migrating.
    if (!isPod && (status.crashed || status.state === 'waiting_restart'))
      await stopService(service, { purpose, ifDown: 'halted', signal: AbortSignal.timeout(STOP_MS) });
    const toleratedRestarts = budgets.toleratedRestarts + (isPod ? index + 1 : 0);
    const result = await startService(service, { ...request, budgets: { ...budgets, toleratedRestarts } }).catch(
      (error: unknown) => {
        if (isCrash(error)) failure = error;
        // The service manager may be in the middle of its own restart.
        else if (describeError(error).code !== 'fence_violated') throw error;
      },
    );
    if (result === 'running' || result === 'activating') return result;
  }
  throw new AgentError(
    'start_failed',
    `${describeError(failure).message} (the last of ${BACKOFF_MS.length + 1} starts)`,
  );
}

const UNATTENDED = {
  purpose: 'retry',
  wanted: null,
  budgets: { startMs: 30_000, stableMs: 1, toleratedRestarts: 0 },
  onProgress: (): void => undefined,
} as const;

/** Stands in for a service manager that does not restart such a release, until its health check has a result. */
export class CrashRestarts {
  #untilMs: number | undefined;
  #starts = 0;
  #downSinceMs: number | undefined;

  /**
   * Call it between the component's attempts.
   * @returns whether it has started the node
   * @throws AgentError `key_unconfirmed`, and what `startService` throws
   */
  async follow(service: ManagedService): Promise<boolean> {
    const untilMs = service.restartsUntilMs;
    if (untilMs !== this.#untilMs) [this.#untilMs, this.#starts, this.#downSinceMs] = [untilMs, 0, undefined];
    const waitMs = BACKOFF_MS[this.#starts];
    if (untilMs === undefined || waitMs === undefined) return false;
    const { intent, status } = await service.observe();
    const isWanted = intent.state === 'run' && intent.disabledAtMs === undefined;
    const isDown = isWanted && status.state === 'stopped' && status.crashed === true && !status.held;
    const nowMs = service.parts.now();
    this.#downSinceMs = isDown ? (this.#downSinceMs ?? nowMs) : undefined;
    if (this.#downSinceMs === undefined || nowMs - this.#downSinceMs < waitMs) return false;
    [this.#starts, this.#downSinceMs] = [this.#starts + 1, undefined];
    // Whoever runs a validator without a restart policy may fail over as soon as it is down.
    if (!(await isKeyUnused(service)))
      throw new AgentError('key_unconfirmed', 'the control plane has not confirmed that its validator key is unused');
    return (await startService(service, { ...UNATTENDED, before: status })) === 'running';
  }
}
