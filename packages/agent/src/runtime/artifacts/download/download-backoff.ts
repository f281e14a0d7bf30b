import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { pause } from '../../../host/timers.ts';
import { DownloadRefused } from './download-request.ts';

/** In milliseconds. Only tries that received no new bytes count. The delay doubles up to the cap, with jitter. */
export interface Backoff {
  readonly firstMs: number;
  readonly capMs: number;
  readonly fruitlessTries: number;
}

export const DEFAULT_BACKOFF: Backoff = { firstMs: 500, capMs: 30_000, fruitlessTries: 8 };

/**
 * Waits before the next try, with capped exponential backoff and jitter in the upper half. A longer Retry-After from
 * the server takes precedence.
 * @returns false if the signal aborted the wait
 */
export async function waitBeforeTry(
  fruitless: number,
  { capMs, firstMs }: Backoff,
  error: Error,
  signal: AbortSignal,
): Promise<boolean> {
  const own = backoffMs({ firstMs, capMs, jitter: 0.5 }, fruitless - 1, Math.random());
  const asked = error instanceof DownloadRefused ? (error.retryAfterMs ?? 0) : 0;
  return pause(Math.max(own, asked), signal);
}
