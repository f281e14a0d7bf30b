import { AgentError } from '../../errors/agent-error.ts';
import { ageMs } from '../../host/process-table.ts';
import { isMeantToRun, type RuntimeAdapter, type RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { BeforeState } from '../executor/action.ts';
import type { AttemptCommand } from '../record/attempt-command.ts';
import { type AttemptRecord, newRecord } from '../record/attempt-record.ts';

/**
 * Creates the record of a new attempt, with the service's current state. It is not saved yet.
 * @throws AgentError `host_unsettled` while an earlier attempt holds the service down
 */
export async function beginAttempt(
  { request, component, payload, undoes, ...order }: AttemptCommand,
  now: number,
): Promise<AttemptRecord> {
  const before = await findBeforeState(component.runtime, request.budgets.stableMs);
  const attempt = { attemptId: request.attemptId, binaryName: request.binaryName, payload, createdAtMs: now };
  const wantedRunning = before.wantedRunning || order.wantedRunning === true;
  return { ...newRecord(attempt, { ...before, wantedRunning }), ...(undoes !== undefined && { undoes }) };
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
  return {
    wantedRunning: isMeantToRun(status),
    crashed,
    mainPid,
    mainPidStartedAt,
    installedChecksum,
    runningChecksum,
  };
}

/** A node in a crash loop is found running now and then, but never for its stable time. */
async function isCrashing(status: RuntimeStatus, stableMs: number): Promise<boolean> {
  const { crashed, state, restarts, nodeProcess, mainPid: pid, mainPidStartedAt: startedAt } = status;
  if (crashed || state === 'waiting_restart') return true;
  if (restarts === 0 || !status.wantedRunning) return false;
  if (nodeProcess === null || pid === null || startedAt === null) return true;
  return (await ageMs(nodeProcess ?? { pid, startedAt })) < stableMs;
}
