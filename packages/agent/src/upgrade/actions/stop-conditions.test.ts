import { expect, it } from 'vitest';
import { awaitingInstaller } from './stop-conditions.ts';

it.each([
  [0, 'turn'],
  [1, 'wait moment turn'],
  [2, 'wait moment wait moment turn'],
])('after %i waits, both the moment and the turn hold at the stop', async (waits, expected) => {
  const seen = [];
  const lockInstaller = async (_, { onWait }) => {
    const mustWait = seen.filter((one) => one === 'wait').length < waits;
    seen.push(mustWait ? 'wait' : 'turn');
    if (mustWait) onWait('waiting');
  };
  const moment = {
    name: 'choose_moment',
    timeoutMs: () => 60_000,
    isAlreadyDone: async () => false,
    execute: async () => seen.push('moment'),
  };
  const stop = awaitingInstaller({ name: 'stop_node' }, [moment], undefined);
  await stop.precondition({ runtime: { lockInstaller }, budgets: { backupMs: 60_000 }, onProgress: () => undefined });
  expect(seen.join(' ')).toBe(expected);
});
