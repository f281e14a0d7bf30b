import { backoffMs } from '@hoodcloud/domain/network/backoff';

const BACKOFF = { firstMs: 1_000, capMs: 60_000 };

/**
 * The delay before reconnecting: a random time within the window (full jitter), so that ten thousand agents that lost a
 * gateway do not all return at once. The gateway's window applies only right after its connection ended. Later retries
 * use backoff, because otherwise an agent that tried while the gateway was restarting would wait another full window.
 * @param failures consecutive connections that never became a session; 0 after a lost session
 * @param windowMs the window that the gateway requested in the last connection; 0 if it requested none
 * @param random in [0, 1)
 */
export function reconnectDelayMs(failures: number, windowMs: number, random: number): number {
  return random * Math.max(windowMs, backoffMs(BACKOFF, failures));
}
