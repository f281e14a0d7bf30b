import { type RunIntent, shouldRun } from '@hoodcloud/domain/guards/run-intent';
import { isMeantToRun, type RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import { isCrashing } from './crash-loop.ts';
import type { ManagedService } from './managed-service.ts';
import { STOP_MS, stopService } from './stop-service.ts';

const STABLE_MS = 10_000;

/** Ends an attempt's hold without a start. The service stays held if its runtime could start it beside its key's holder. */
export async function keepDown(service: ManagedService): Promise<void> {
  const { runtime } = service.parts;
  const status = await runtime.status();
  const isFenced = needsFence(service, await service.stored(), status);
  // Cosmovisor, or the runtime at boot, may have started it.
  if (isFenced || status.state !== 'stopped')
    await stopService(service, { purpose: 'ban', signal: AbortSignal.timeout(STOP_MS) });
  if (!isFenced) await release(service);
}

/**
 * Updates the run intent between attempts. A service that is down while another node signs with its key is held, so that
 * neither a restart policy nor a reboot starts it.
 */
export async function followService(service: ManagedService): Promise<void> {
  const { intent, status } = await service.observe();
  const { ban } = service;
  if (intent.isFenced) {
    const wasStarted = status.state === 'running';
    const isRemoved = status.installedChecksum === null; // the release would create its container again
    if (isRemoved || (status.held && !wasStarted && needsFence(service, intent, status))) return;
    await release(service);
    await service.observe();
    return;
  }
  if (status.held || !ban?.holderRuns || status.companions !== undefined) return;
  if (isMeantToRun(status) && !(await isCrashing(status, STABLE_MS))) return;
  if (shouldRun(intent)) await service.set('duplicate_key', ban.holder);
  if (status.state !== 'stopped' || needsFence(service, intent, status)) await keepDown(service);
}

/** A standby that is not enabled needs no hold, and must start at once when its operator asks. */
function needsFence({ ban }: ManagedService, intent: RunIntent, status: RuntimeStatus): boolean {
  return ban?.holderRuns === true && status.companions === undefined && intent.wasEnabled === true;
}

async function release(service: ManagedService): Promise<void> {
  await service.parts.runtime.release();
  await service.setFenced(false);
}
