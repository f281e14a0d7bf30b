import { expect, it, onTestFinished } from 'vitest';
import { ConfigAgent } from '../testing/upgrade/config-agent.ts';
import { startService } from './start-service.ts';
import { stopService, whyStaysDown } from './stop-service.ts';

it('a node that halts for a fork right after start-node has had its new key, and is started again', async () => {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  let [inFile, loaded] = ['AA', 'AA'];
  agent.keys = {
    follow: async ({ state }) => {
      if (state === 'running') loaded = inFile;
    },
    nextKeys: async () => [inFile],
    newKey: async () => (inFile === loaded ? null : inFile),
  };
  const service = agent.service();
  await stopService(service, { purpose: 'by_hand', signal: AbortSignal.timeout(10_000) });
  inFile = 'BB';

  const budgets = { startMs: 10_000, stableMs: 0, toleratedRestarts: 0 };
  await startService(service, { purpose: 'by_hand', wanted: null, budgets, onProgress: () => undefined });
  const { runtime } = service.parts;
  const running = await runtime.status();
  runtime.status = async () => ({ ...running, state: 'waiting_restart', crashed: true, mainPid: null });
  expect(await whyStaysDown(service, 'halt')).toBeNull();
});
