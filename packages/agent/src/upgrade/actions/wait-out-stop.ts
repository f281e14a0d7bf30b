import { stopOverdueNote } from '@hoodcloud/domain/attempt/stop-timeout';
import type { ActionParams } from '../executor/action.ts';

/** The control plane gives up on a command that is past its deadline and has reported no progress for a minute. */
const REPORT_EVERY_MS = 20_000;

/**
 * Waits for a stop that has outlasted its timeout, however long it takes: a kill could corrupt a database that is
 * being flushed. The control plane keeps an incident open for as long as this is the reported progress.
 */
export async function waitOutStop({ runtime, onProgress }: ActionParams): Promise<void> {
  const report = (): void => onProgress(0, stopOverdueNote(runtime.serviceName()));
  report();
  const timer = setInterval(report, REPORT_EVERY_MS);
  try {
    await runtime.waitUntilGone(new AbortController().signal);
  } finally {
    clearInterval(timer);
  }
  onProgress(0, `${runtime.serviceName()} has stopped`);
}
