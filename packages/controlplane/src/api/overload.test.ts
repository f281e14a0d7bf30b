import { setTimeout as sleep } from 'node:timers/promises';
import Fastify from 'fastify';
import { expect, it, onTestFinished } from 'vitest';
import { refuseUnderPressure } from './rate-limits.ts';

it('serves requests after a stall of a second, such as its own start on a busy machine', async () => {
  const api = Fastify();
  onTestFinished(() => api.close());
  await refuseUnderPressure(api);
  api.get('/', async () => 'served');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100);
  await sleep(1); // lets the timers run that became due
  expect((await api.inject('/')).body).toBe('served');
});
