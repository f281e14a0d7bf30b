import type { RunIntent } from '@hoodcloud/domain/guards/run-intent';
import { ageMs, bootId } from '../host/process-table.ts';
import type { RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import type { ManagedService } from './managed-service.ts';

/** Two readings of one process's age differ by less. */
const SAME_START_MS = 1_000;

/** How long the service's main process has run; null if it has none. */
export async function mainAgeMs({ mainPid: pid, mainPidStartedAt: startedAt }: RuntimeStatus): Promise<number | null> {
  return pid === null || startedAt === null ? null : ageMs({ pid, startedAt });
}

/** This shows whether the node has taken its key over without the control plane seeing it. */
export async function recordStart(service: ManagedService, intent: RunIntent, status: RuntimeStatus): Promise<void> {
  // A start with another key is no takeover.
  if (service.ban !== null && (await service.hasNewKey().catch(() => true)))
    return void (await service.parts.intent.write({ ...(await service.stored()), startedAtMs: undefined }));
  // A restart by its restart policy is nobody's decision.
  const age = status.restarts === 0 && service.canStayDown ? await mainAgeMs(status) : null;
  if (age === null) return;
  const startedAtMs = Math.round(service.parts.now() - age);
  if (startedAtMs < (intent.startedAtMs ?? 0) + SAME_START_MS || intent.bootId !== (await bootId())) return;
  await service.parts.intent.write({ ...(await service.stored()), startedAtMs });
}
