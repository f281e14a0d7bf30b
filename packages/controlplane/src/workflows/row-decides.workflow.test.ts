import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sharedTemporalAddress } from '@hoodcloud/testkit/temporal';
import { CompleteAsyncError } from '@temporalio/activity';
import { expect, it } from 'vitest';
import { openTemporalClient } from '../temporal/temporal-connection.ts';
import { installTemporalRuntime, startTemporalWorker } from '../temporal/temporal-worker.ts';
import { loadWorkflowBundle } from '../temporal/workflow-bundle.ts';
import type { NodeActivities } from './activity-types.ts';
import { nodeWorkflowId } from './workflow-ids.ts';

/**
 * Runs real Temporal with scripted activities to show that a Temporal timeout never ends a wait, because a command's
 * deadline may have been extended for a slow stop.
 */
it('waits again when a waiting activity times out and its row is still open', async () => {
  installTemporalRuntime({ info: () => undefined, warn: () => undefined, error: () => undefined });
  const engine = { address: sharedTemporalAddress(), namespace: 'default', taskQueue: `wait-${randomUUID()}` };
  const waits: string[] = [];
  const ended: string[] = [];
  const activities: NodeActivities = {
    PreCheckNode: async () => ({ kind: 'go', direction: 'upgrade', attemptId: 'attempt' }),
    UpdateNodeState: async () => undefined,
    SendUpgradeCommand: async () => ({ commandId: 'command', scheduleToCloseMs: 700, heartbeatTimeoutMs: 10_000 }),
    WaitForCommandCompletion: async ({ commandId }) => {
      waits.push(commandId);
      if (waits.length < 3) throw new CompleteAsyncError();
      return 'completed';
    },
    UpdateNodeBinaryVersion: async () => ({ kind: 'validate', validationId: 'validation', scheduleToCloseMs: 700 }),
    WaitForHealthValidation: async ({ validationId }) => {
      waits.push(validationId);
      if (waits.length < 5) throw new CompleteAsyncError();
      return 'passed';
    },
    MarkNodeUpgradeSucceeded: async () => void ended.push('succeeded'),
    MarkNodeUpgradeFailed: async () => void ended.push('failed'),
  };
  const worker = await startTemporalWorker({
    ...engine,
    bundle: await loadWorkflowBundle(join(tmpdir(), `hoodcloud-workflows-${process.getuid?.() ?? 0}`)),
    activities: { ...activities },
    graceMs: 1000,
  });
  const { client, close } = openTemporalClient(engine);
  try {
    const [rolloutId, nodeId] = [randomUUID(), randomUUID()];
    const outcome = await client.workflow.execute('UpgradeNodeWorkflow', {
      workflowId: nodeWorkflowId(rolloutId, nodeId),
      taskQueue: engine.taskQueue,
      args: [{ version: 1, rolloutId, nodeId, attempt: 1 }],
    });
    expect(outcome).toBe('succeeded');
    expect(waits).toEqual(['command', 'command', 'command', 'validation', 'validation']);
    expect(ended).toEqual(['succeeded']);
  } finally {
    await worker.shutdown();
    await close();
  }
});
