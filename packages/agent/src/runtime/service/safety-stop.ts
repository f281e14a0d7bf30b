import { reportsDoppelganger } from '@hoodcloud/domain/guards/safety-stop';
import type { RuntimeAdapter, RuntimeStatus } from '../contract/runtime-adapter.ts';

const LOG_LINES = 100;

/** What shows that a service's last exit was meant to be final; undefined if nothing does. */
export async function safetyStopOf(
  service: Pick<RuntimeAdapter, 'logTail'>,
  { declaredStop }: RuntimeStatus,
): Promise<string | undefined> {
  if (declaredStop !== undefined) return declaredStop;
  // An unreadable log is no reason to keep a node down.
  const lines = await service.logTail(LOG_LINES).catch(() => []);
  return reportsDoppelganger(lines) ? 'its log reports a doppelganger' : undefined;
}
