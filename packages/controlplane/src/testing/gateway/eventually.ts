import { vi } from 'vitest';

/** Waits until the expectation passes. The timeout is generous, because a loaded machine is slow. */
export function eventually<T>(expectation: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(expectation, { timeout: 60_000, interval: 20 });
}
