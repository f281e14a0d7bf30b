import { setTimeout as sleep } from 'node:timers/promises';
import { AgentError } from '../errors/agent-error.ts';
import { ageMs } from '../host/process-table.ts';
import type { RuntimeAdapter, RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import { EXIT_LOG_LINES, errorLine, startFailed as failedStart } from '../runtime/service/error-line.ts';

const POLL_MS = 200;

/** Times in milliseconds. */
export interface StartBudgets {
  readonly startMs: number;
  readonly stableMs: number;
  /** The restarts allowed before a start fails, also in an undo. */
  readonly toleratedRestarts: number;
}

export interface Start {
  readonly runtime: RuntimeAdapter;
  readonly budgets: StartBudgets;
  readonly before: Pick<RuntimeStatus, 'installedChecksum' | 'runningChecksum'>;
  readonly onProgress: (progressPct: number, note: string) => void;
  /** Called when the service is seen running. */
  readonly onRunning: () => void;
  readonly signal: AbortSignal;
}

/**
 * Waits until the node's own process has run the wanted artifact for the stable time. The runtime watches the service;
 * behind a script or a supervisor the node appears later, and may exit while they live on.
 * Watches from the request to start on, but judges only once the runtime has finished its own watch.
 * @returns the status in which the node is stable, or in which the service has left `running`
 */
export async function watchNode(
  start: Start,
  wanted: string | null,
  starting: Promise<unknown>,
): Promise<RuntimeStatus> {
  const { runtime, budgets, before, signal, onProgress } = start;
  let first: RuntimeStatus | undefined;
  const upMs = nodeUptime();
  const started = starting.then(() => true);
  for (;;) {
    if (!(await Promise.race([started, sleep(2 * POLL_MS, false)]))) {
      // If a status fails now, the start reports what is wrong.
      const early = await runtime.status().catch(() => null);
      if (early?.state !== 'running') continue;
      start.onRunning();
      // A container's main process is its node.
      if (runtime.artifactKind === 'image') await started;
      else await upMs(early).catch(() => 0);
      continue;
    }
    start.onRunning();
    const status = await runtime.status();
    const willRestart = status.state === 'stopping' && budgets.toleratedRestarts > 0;
    if (status.state !== 'running' && !willRestart) return status;
    first ??= status;
    const { runningChecksum } = status;
    if (status.restarts > Math.max(first.restarts, budgets.toleratedRestarts)) {
      throw await startFailed(
        start,
        `the node exited and was restarted (tolerated_restarts is ${budgets.toleratedRestarts})`,
      );
    }
    const ranMs = await upMs(status);
    if (!willRestart && runningChecksum !== null && ranMs >= budgets.stableMs) {
      if (wanted === null || runningChecksum === wanted) return status;
      // An unknown binary gets the whole time: it may be a launcher that has the node's name.
      const isKnown = [before.runningChecksum, before.installedChecksum].includes(runningChecksum);
      if (isKnown || signal.aborted || status.nodeProcess === undefined) throw wrongArtifact(start, status, wanted);
    }
    if (signal.aborted) throw await startFailed(start, timeoutCause(status, budgets));
    if (status === first) onProgress(0, `${runtime.serviceName()} is up; waiting for the node's own process`);
    await sleep(POLL_MS);
  }
}

/**
 * Measures how long the node has run. A main process that is the node when it is first seen is watched by the runtime's
 * start. One that becomes the node later, by `exec`, is older than the node, so its time counts from when it is seen.
 */
function nodeUptime(): (status: RuntimeStatus) => Promise<number> {
  let seen = { node: '', sinceMs: 0 };
  return async ({ nodeProcess, mainPid, runningChecksum }) => {
    const node = `${mainPid} ${runningChecksum}`;
    if (node !== seen.node) seen = { node, sinceMs: seen.node === '' ? Number.NEGATIVE_INFINITY : performance.now() };
    return nodeProcess && nodeProcess.pid !== mainPid ? ageMs(nodeProcess) : performance.now() - seen.sinceMs;
  };
}

function timeoutCause({ crashed, runningChecksum }: RuntimeStatus, { startMs, stableMs }: StartBudgets): string {
  if (crashed) return 'the node exited while the script or supervisor that started it kept running';
  if (runningChecksum !== null) return `the node had not run for ${stableMs / 1000} s when the start timed out`;
  return `none of its processes ran the binary at install_path within ${startMs / 1000} s: check its start command, or raise start_seconds in the chain's runtime.yaml`;
}

export async function startFailed({ runtime }: Pick<Start, 'runtime'>, cause: string): Promise<AgentError> {
  // An unreadable log must not hide the cause.
  const lines = await runtime.logTail(EXIT_LOG_LINES).catch(() => []);
  // systemd's own lines name the unit and come last, but say only that it failed.
  const own = lines.filter((line) => runtime.runtimeType !== 'systemd' || !line.includes(runtime.serviceName()));
  return failedStart(runtime.serviceName(), cause, errorLine(own));
}

function wrongArtifact({ runtime }: Start, { runningChecksum }: RuntimeStatus, wanted: string): AgentError {
  return new AgentError(
    'wrong_artifact_running',
    `${runtime.serviceName()} runs ${runningChecksum} instead of ${wanted}: its start command does not use the install_path of the agent's configuration`,
  );
}
