import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { ROLLBACK_WAITS_FOR_DISK } from '@hoodcloud/domain/attempt/disk-wait';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findCommand } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { sendUpgradeCommand } from '../../testing/rollouts/single-steps.ts';
import { takeLateRollbacks } from './late-rollbacks.ts';
import { markNodeUpgradeFailed } from './mark-node-failed.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

const none = async () => null;
const sources = {
  chains: { runtime: none, maxBlockIntervalMs: none, trustRules: none, heightMetric: none, stableMs: none },
  renderConfigs: async () => new Map(),
};
let scenes = 0;

/** An attempt whose agent has reported that a read-only disk stopped its rollback. */
async function stuck(direction: 'upgrade' | 'rollback' = 'upgrade', rollout = {}) {
  const { db } = database;
  const name = `stuck-${++scenes}`;
  const rolloutId = await insertRollout(db, { chain_profile_id: name, status: 'running', ...rollout });
  const nodeId = await insertNode(db, { name, chain_profile_id: name });
  const begun = { status: 'in_progress', attempt_count: 1, requested_attempt: 1 } as const;
  const rowId = await insertRolloutNode(db, rolloutId, nodeId, begun);
  const ref = { rolloutId, nodeId, attempt: 1 };
  const report = async (
    outcome: Outcome,
    operation: 'UPGRADE' | 'COMPENSATE' = 'UPGRADE',
    errorMessage = 'it exited',
  ) => {
    const commandId = (await findCommand(db, ref, operation))?.id ?? '';
    const result = { commandId, attemptId: attemptIdOf(ref), operation: Operation[operation], outcome, errorMessage };
    await recordResult(db, nodeId, create(CommandResultSchema, result));
  };
  const seen = async () => {
    await takeLateRollbacks(db, sources);
    const row = await db.selectFrom('rollout_nodes').selectAll().where('id', '=', rowId).executeTakeFirstOrThrow();
    return { ...row, incidents: await db.selectFrom('incidents').selectAll().where('node_id', '=', nodeId).execute() };
  };
  await sendUpgradeCommand(db, sources, ref, 'UPGRADE');
  await db.updateTable('rollout_nodes').set({ attempt_direction: direction }).where('id', '=', rowId).execute();
  await report(Outcome.FAILED_ROLLBACK, 'UPGRADE', `read-only; ${ROLLBACK_WAITS_FOR_DISK}`);
  return { db, ref, rowId, report, seen, end: () => markNodeUpgradeFailed(db, ref, undefined) };
}

const ROLLED_BACK = { status: 'rolled_back', upgrade_phase: 'ROLLED_BACK', status_reason: 'upgrade_rolled_back' };
const STUCK = { status: 'failed', incidents: [{ status: 'open' }] };

it('shows the node as rolled back and resolves the incident, without a new failure time', async () => {
  const { db, report, seen, end } = await stuck();
  await end();
  await report(Outcome.FAILED_ROLLBACK);
  const before = await seen();
  expect(before).toMatchObject(STUCK);
  expect(before.incidents[0]?.summary).toContain('resolves by itself');
  await report(Outcome.ROLLED_BACK);
  expect(await seen()).toMatchObject({
    ...ROLLED_BACK,
    ended_at: before.ended_at,
    error_message: expect.not.stringContaining('read-only'),
    incidents: [{ status: 'resolved' }],
  });
  expect(await takeLateRollbacks(db, sources)).toBe(0);
});

it('wakes the rollout, whose rollback may have failed for that node alone', async () => {
  const { db, ref, report, seen, end } = await stuck();
  await end();
  await report(Outcome.ROLLED_BACK);
  await db.deleteFrom('engine_messages').execute();
  await seen();
  expect(JSON.stringify(await db.selectFrom('engine_messages').selectAll().execute())).toContain(ref.rolloutId);
});

it('opens no incident if the rollback is finished before the workflow reads the failure', async () => {
  const { report, seen, end } = await stuck();
  await report(Outcome.ROLLED_BACK);
  expect(await seen()).toMatchObject({ status: 'in_progress' });
  await end();
  expect(await seen()).toMatchObject({ ...ROLLED_BACK, incidents: [] });
});

it('undoes an upgrade that the agent resumed because it could not record the failure', async () => {
  const { db, ref, report, seen, end } = await stuck();
  await report(Outcome.COMPLETED);
  await end();
  expect(await seen()).toMatchObject(STUCK);
  expect(await findCommand(db, ref, 'COMPENSATE')).toMatchObject({ status: 'pending', heartbeat_timeout_ms: null });
  await report(Outcome.ROLLED_BACK, 'COMPENSATE');
  expect(await seen()).toMatchObject({ ...ROLLED_BACK, incidents: [{ status: 'resolved' }] });
});

it('leaves a resumed upgrade running if its old version cannot run', async () => {
  const { db, ref, report, seen, end } = await stuck('upgrade', { migration_type: 'breaking' });
  await report(Outcome.COMPLETED);
  await end();
  expect(await seen()).toMatchObject(STUCK);
  expect(await findCommand(db, ref, 'COMPENSATE')).toBeNull();
});

it("keeps the incident of a rollout's rollback, whose undo leaves the unwanted version", async () => {
  const { report, seen, end } = await stuck('rollback');
  await end();
  await report(Outcome.ROLLED_BACK);
  expect(await seen()).toMatchObject(STUCK);
});

it('leaves a later attempt alone', async () => {
  const { db, rowId, report, seen, end } = await stuck();
  await end();
  await db
    .updateTable('rollout_nodes')
    .set({ attempt_count: 2, requested_attempt: 2 })
    .where('id', '=', rowId)
    .execute();
  await report(Outcome.ROLLED_BACK);
  expect(await seen()).toMatchObject(STUCK);
});
