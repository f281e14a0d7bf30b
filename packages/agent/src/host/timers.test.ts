import { once } from 'node:events';
import { afterEach, expect, it, vi } from 'vitest';
import { untilTick, withTimeout } from './timers.ts';

afterEach(() => vi.useRealTimers());

it('aborts work that outlasts its timeout', async () => {
  const reason = await withTimeout(1, (signal) => once(signal, 'abort').then(() => signal.reason));
  expect(reason.name).toBe('TimeoutError');
});

it('leaves no timer behind, whether the work succeeds or fails', async () => {
  vi.useFakeTimers();
  expect(await withTimeout(1_000, async () => vi.getTimerCount())).toBe(1);
  await expect(withTimeout(1_000, () => Promise.reject(new Error('refused')))).rejects.toThrow('refused');
  expect(vi.getTimerCount()).toBe(0);
});

it('brings polls that begin at different times together, one interval apart', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const first = untilTick(1_000);
  vi.advanceTimersByTime(300);
  expect(untilTick(1_000)).toBe(first - 300);
  vi.advanceTimersByTime(first - 300);
  expect(untilTick(1_000)).toBe(1_000);
});
