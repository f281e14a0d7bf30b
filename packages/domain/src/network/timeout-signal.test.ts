import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { timeoutSignal } from './timeout-signal.ts';

it('aborts a combined signal even after a garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const combined = AbortSignal.any([new AbortController().signal, timeoutSignal(300)]);
  await sleep(0);
  runInNewContext('gc')();
  await expect.poll(() => combined.reason?.name).toBe('TimeoutError');
});
