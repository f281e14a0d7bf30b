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

it('beats at once when a component was changed, and again soon, however long the interval is', async () => {
  const count = beginAt(3_600_000);
  await expect.poll(() => count.sent).toBe(1);
  heartbeat.hasten();
  await expect.poll(() => count.sent).toBeGreaterThanOrEqual(2);
  await expect.poll(() => count.sent, { timeout: 20_000 }).toBeGreaterThanOrEqual(4);
});

it('tells what changed while a beat was being measured by one more beat', async () => {
  const count = beginAt(3_600_000);
  heartbeat.hasten();
  await expect.poll(() => count.sent).toBeGreaterThanOrEqual(2);
});
