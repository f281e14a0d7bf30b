import { randomUUID } from 'node:crypto';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { cachedWorkflowBundle } from '@hoodcloud/testkit/cached-workflow-bundle';
import { sharedTemporalAddress } from '@hoodcloud/testkit/temporal';
import { until } from '@hoodcloud/testkit/until';
import { expect, it, onTestFinished } from 'vitest';
import { openTemporalClient } from '../temporal/temporal-connection.ts';
import { installTemporalRuntime, startTemporalWorker } from '../temporal/temporal-worker.ts';
import type { RolloutAnswer } from './activity-types.ts';

const HOUR_S = 3_600;

/** Starts a rollout's workflow whose evaluations give these answers, and then finish it. */
async function waiting(...answers: RolloutAnswer[]) {
  installTemporalRuntime(console);
  const taskQueue = `waits-${randomUUID()}`;
  const address = { address: sharedTemporalAddress(), namespace: 'default', taskQueue };
  const finish = { kind: 'finish', status: 'completed', reason: reason('not_started') } as const;
  const activities = {
    UpdateRolloutProgress: async () => answers.shift() ?? finish,
    FinalizeRollout: async () => ({ final: true }),
  };
  const worker = await startTemporalWorker({ ...address, bundle: await cachedWorkflowBundle(), activities });
  const { client, close } = openTemporalClient(address);
  const args = [{ version: 1, rolloutId: randomUUID() }];
  const handle = await client.workflow.start('RolloutWorkflow', { taskQueue, workflowId: taskQueue, args });
  onTestFinished(() => worker.shutdown().finally(close));
  /** The length of each timer in seconds, once there are so many. */
  const timers = (count: number) =>
    until(`${count} timers`, async () => {
      const { events } = await handle.fetchHistory();
      const started = (events ?? []).flatMap((event) => event.timerStartedEventAttributes ?? []);
      return (
        started.length >= count && started.map(({ startToFireTimeout }) => Number(startToFireTimeout?.seconds ?? 0))
      );
    });
  return { handle, timers };
}

it('evaluates a large rollout as soon as its wait is over, and gathers wake-ups only within a wait', async () => {
  const { handle, timers } = await waiting(
    { kind: 'wait', forMs: 1, afterWakeMs: 9_000 * HOUR_S },
    { kind: 'wait', forMs: 1_000 * HOUR_S, afterWakeMs: 9_000 * HOUR_S },
  );
  expect(await timers(2)).toEqual([0, HOUR_S]);

  await handle.signal('wake');

  const gathered = (await timers(3))[2];
  expect(gathered).toBeGreaterThan(HOUR_S / 2);
  expect(gathered).toBeLessThanOrEqual(HOUR_S);
  await handle.terminate();
});

it('keeps the history of a long wait short, so that a slow worker can replay it within one workflow task', async () => {
  const { handle } = await waiting(...Array(60).fill({ kind: 'wait', forMs: null }));
  let hasEnded = false;
  const ended = handle.result().finally(() => {
    hasEnded = true;
  });
  await until('the end', () =>
    handle.signal('wake').then(
      () => hasEnded,
      () => hasEnded,
    ),
  );
  expect(await ended).toBe('completed');
  expect((await handle.describe()).runId).not.toBe(handle.firstExecutionRunId);
});
