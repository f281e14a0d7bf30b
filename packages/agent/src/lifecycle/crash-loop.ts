import { ageMs } from '../host/process-table.ts';
import type { RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';

/** A node in a crash loop is found running now and then, but never for its stable time. */
export async function isCrashing(status: RuntimeStatus, stableMs: number): Promise<boolean> {
  const { crashed, state, restarts, nodeProcess, mainPid: pid, mainPidStartedAt: startedAt } = status;
  if (crashed || state === 'waiting_restart') return true;
  if (restarts === 0 || !status.wantedRunning) return false;
  if (nodeProcess === null || pid === null || startedAt === null) return true;
  if (status.startedAtMs !== undefined) return Date.now() - status.startedAtMs < stableMs;
  return (await ageMs(nodeProcess ?? { pid, startedAt })) < stableMs;
}
