import { spawn } from 'node:child_process';
import { create } from '@bufbuild/protobuf';
import { WelcomeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { afterEach, expect, it } from 'vitest';
import { Heartbeat } from './heartbeat.ts';

const heartbeat = new Heartbeat({ components: [], configPathsOf: () => [], log: pino({ level: 'silent' }) });
afterEach(() => heartbeat.end());

function beginAt(heartbeatIntervalMs: number): { sent: number } {
  const count = { sent: 0 };
  heartbeat.begin(create(WelcomeSchema, { heartbeatIntervalMs }), () => {
    count.sent += 1;
  });
  return count;
}

it('sends a heartbeat immediately after a change, and again soon, however long the interval is', async () => {
  const count = beginAt(3_600_000);
  await expect.poll(() => count.sent).toBe(1);
  heartbeat.hasten();
  await expect.poll(() => count.sent).toBeGreaterThanOrEqual(2);
  await expect.poll(() => count.sent, { timeout: 20_000 }).toBeGreaterThanOrEqual(4);
});

it('sends another heartbeat when a component changes during a probe', async () => {
  const count = beginAt(3_600_000);
  heartbeat.hasten();
  await expect.poll(() => count.sent).toBeGreaterThanOrEqual(2);
});

it('sends a heartbeat when a main process exits, however long the interval is', async () => {
  const node = spawn('sleep', ['600']);
  const watching = new Heartbeat({ components: [], configPathsOf: () => [], log: pino({ level: 'silent' }) });
  watching.reports = async () => [{ mainPid: node.pid }];
  const sent = [];
  watching.begin(create(WelcomeSchema, { heartbeatIntervalMs: 3_600_000 }), (one) => sent.push(one));
  await expect.poll(() => sent.length).toBe(1);
  node.kill();
  await expect.poll(() => sent.length).toBe(2);
  watching.end();
});
