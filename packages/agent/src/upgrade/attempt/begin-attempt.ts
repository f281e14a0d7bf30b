import { AgentError } from '../../errors/agent-error.ts';
import { ageMs } from '../../host/process-table.ts';
import type { RuntimeAdapter, RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { BeforeState } from '../executor/action.ts';
import { newProgress } from '../executor/attempt-progress.ts';
import type { AttemptCommand } from '../record/attempt-command.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';

/**
 * Creates the record of a new attempt, with the service's current state. It is not saved yet.
 * @throws AgentError `host_unsettled` while an earlier attempt holds the service down
 */
export async function beginAttempt(
  { request, component, payload, undoes, ...order }: AttemptCommand,
  now: number,
): Promise<AttemptRecord> {
  const before = await findBeforeState(component.runtime, request.budgets.stableMs);
  return {
    format: 1,
    attemptId: request.attemptId,
    binaryName: request.binaryName,
    payload,
    before: { ...before, wantedRunning: before.wantedRunning || order.wantedRunning === true },
    progress: newProgress(),
    outcome: null,
    operations: {},
    logTail: [],
    confirmed: false,
    createdAtMs: now,
    ...(undoes !== undefined && { undoes }),
  };
}

/**
 * The service's state before the upgrade, used for the undo and to decide whether to start it.
 * @throws AgentError `host_unsettled`
 */
export async function findBeforeState(runtime: RuntimeAdapter, stableMs: number): Promise<BeforeState> {
  const status = await runtime.status();
  if (status.held) {
    throw new AgentError(
      'host_unsettled',
      `${runtime.serviceName()} is still held down by an earlier attempt that could not be undone: fix it, start it, then try again`,
    );
  }
  const { mainPid, mainPidStartedAt, installedChecksum, runningChecksum } = status;
  const crashed = await isCrashing(status, stableMs);
  return { wantedRunning: shouldRun(status), crashed, mainPid, mainPidStartedAt, installedChecksum, runningChecksum };
}

/** Only a service that somebody stopped is left stopped; one that crashed or halted is started. */
export function shouldRun({ wantedRunning, crashed }: RuntimeStatus): boolean {
  return wantedRunning || crashed === true;
}

/** A node in a crash loop is found running now and then, but never for its stable time. */
async function isCrashing(status: RuntimeStatus, stableMs: number): Promise<boolean> {
  const { crashed, state, restarts, nodeProcess, mainPid: pid, mainPidStartedAt: startedAt } = status;
  if (crashed || state === 'waiting_restart') return true;
  if (restarts === 0 || !status.wantedRunning) return false;
  if (nodeProcess === null || pid === null || startedAt === null) return true;
  return (await ageMs(nodeProcess ?? { pid, startedAt })) < stableMs;
}
