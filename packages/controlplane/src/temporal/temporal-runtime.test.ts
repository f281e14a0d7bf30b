import { Runtime } from '@temporalio/worker';
import { expect, it } from 'vitest';
import { installTemporalRuntime } from './temporal-worker.ts';

it('the SDK does not stop the worker on any signal', async () => {
  const listeners = () => ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGUSR2'].map((signal) => process.listenerCount(signal));
  const before = listeners();
  installTemporalRuntime({ info: () => undefined, warn: () => undefined, error: () => undefined });
  const after = listeners();
  await Runtime.instance().shutdown();
  expect(after).toEqual(before);
});
