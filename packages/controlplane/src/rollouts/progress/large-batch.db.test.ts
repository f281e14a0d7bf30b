import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { GoTemplateRenderer } from '../../config-rendering/go-template-renderer.ts';
import { renderForNodes } from '../../config-rendering/render-configs.ts';
import { json } from '../../db/database.ts';
import { appendEvents } from '../../events/append-event.ts';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { wakeRolloutWithOthers } from '../../temporal/temporal-outbox.ts';
import { preCheckNode, sendUpgradeCommand, updateNodeBinaryVersion } from '../../testing/rollouts/single-steps.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { takeDueHeartbeats } from '../attempt/activity-heartbeats.ts';
import { loadFactsOfStart } from '../snapshot/load-node-facts.ts';

const renderer = new GoTemplateRenderer();
const sources = { chains: new ChainFiles(() => '/nonexistent'), renderConfigs: renderForNodes(renderer) };

let database: MigratedDatabase;
beforeEach(async () => {
  database = await createMigratedDatabase();
});
afterEach(() => database.dispose());
afterAll(() => renderer.close());

/** The first attempts of a running rollout, none of them started. */
async function batchOf(size: number, rollout: Parameters<typeof insertRollout>[1] = {}): Promise<AttemptRef[]> {
  const { db } = database;
  const rolloutId = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), ...rollout });
  const nodeIds = await Promise.all(Array.from({ length: size }, () => insertNode(db)));
  await Promise.all(nodeIds.map((nodeId) => insertRolloutNode(db, rolloutId, nodeId)));
  return nodeIds.map((nodeId) => ({ rolloutId, nodeId, attempt: 1 }));
}

/**
 * Starts every attempt of a batch.
 * @returns the first of them
 */
async function begun(...asked: Parameters<typeof batchOf>): Promise<AttemptRef> {
  const batch = await batchOf(...asked);
  await Promise.all(batch.map((ref) => preCheckNode(database.db, sources, ref)));
  if (!batch[0]) throw new Error('the batch is empty');
  return batch[0];
}

/** Sends a command, which its agent completes. @returns its id */
async function obeyed(ref: AttemptRef, operation: 'UPGRADE' | 'CONFIRM'): Promise<string> {
  const { commandId } = await sendUpgradeCommand(database.db, sources, ref, operation);
  const result = {
    commandId,
    attemptId: attemptIdOf(ref),
    operation: Operation[operation],
    outcome: Outcome.COMPLETED,
  };
  await recordResult(database.db, ref.nodeId, create(CommandResultSchema, result));
  return commandId;
}

it('starts more nodes with configs at once than the worker has connections', async () => {
  const { db, pool } = database;
  const change = { path: '/etc/c.toml', template: 'c.tmpl', text: 'pruning = 1', variables: {}, overrides: {} };
  const batch = await batchOf(2 * pool.options.max, { config_changes: json([change]) });
  pool.options.connectionTimeoutMillis = 20_000; // fail instead of hanging if the pool deadlocks

  const checks = await Promise.all(batch.map((ref) => preCheckNode(db, sources, ref)));
  const commands = await Promise.all(batch.map((ref) => sendUpgradeCommand(db, sources, ref, 'UPGRADE')));

  expect(checks.map(({ kind }) => kind)).toEqual(batch.map(() => 'go'));
  expect(new Set(commands.map(({ commandId }) => commandId)).size).toBe(batch.length);
});

it.each([
  [{ strategy: 'all_at_once', total_nodes: 10_000 }, 600_000],
  [{ strategy: 'all_at_once', total_nodes: 10_000, max_in_flight: 1_000 }, 60_000],
  [{ strategy: 'rolling', total_nodes: 10_000, batch_size: 100 }, 30_000],
] as const)('gives the first node of %o a heartbeat timeout of %d ms', async (rollout, heartbeatTimeoutMs) => {
  const ref = await begun(1, rollout);
  expect(await sendUpgradeCommand(database.db, sources, ref, 'UPGRADE')).toMatchObject({ heartbeatTimeoutMs });
  await obeyed(ref, 'UPGRADE');
  expect(await updateNodeBinaryVersion(database.db, ref)).toMatchObject({ kind: 'validate', heartbeatTimeoutMs });
});

it('heartbeats a waiting activity once per third of its timeout', async () => {
  const { db, pool } = database;
  const dueAtAge = async (table: string, seconds: number) => {
    await pool.query(`update ${table} set created_at = now() - make_interval(secs => $1)`, [seconds]);
    return (await takeDueHeartbeats(db)).length;
  };
  const beats = async (table: string) => [
    await dueAtAge(table, 100),
    await dueAtAge(table, 201),
    await dueAtAge(table, 202),
  ];
  const ref = await begun(1, { strategy: 'all_at_once', total_nodes: 10_000 });

  await sendUpgradeCommand(db, sources, ref, 'UPGRADE');
  expect(await beats('agent_commands')).toEqual([0, 1, 0]);

  await obeyed(ref, 'UPGRADE');
  await updateNodeBinaryVersion(db, ref);
  expect(await beats('health_validations')).toEqual([0, 1, 0]);
});

it('does not notify Temporal of a confirmation that is not awaited', async () => {
  const ref = await begun(1);
  const upgrade = await obeyed(ref, 'UPGRADE');
  await obeyed(ref, 'CONFIRM');
  expect(await database.db.selectFrom('engine_messages').select('activity_id').execute()).toEqual([
    { activity_id: upgrade },
  ]);
});

it.each([
  [10, false],
  [11, true],
])('with %d nodes in flight, the wake-up for a finished node is merged with others: %s', async (inFlight, waits) => {
  await wakeRolloutWithOthers(database.db, (await begun(inFlight)).rolloutId);
  const { rows } = await database.pool.query('select next_attempt_at > created_at as waits from engine_messages');
  expect(rows).toEqual([{ waits }]);
});

it('reads the nodes in flight to start one only when their number is limited', async () => {
  const { rolloutId: id, nodeId } = await begun(12);
  expect((await loadFactsOfStart(database.db, { id, max_in_flight: null }, [nodeId])).length).toBeLessThanOrEqual(2);
  expect(await loadFactsOfStart(database.db, { id, max_in_flight: 20 }, [nodeId])).toHaveLength(12);
});

it('keeps the events of 10,000 nodes that reach a phase at the same moment, in order', async () => {
  const { db } = database;
  const { nodeId: subjectId } = await begun(1);
  const kind = 'node_upgrade_phase_changed';
  const actors = Array.from({ length: 10_000 }, (_, index) => `system:${index}`);

  await appendEvents(
    db,
    actors.map((actor) => ({ kind, subjectType: 'node', subjectId, actor })),
  );

  const kept = await db.selectFrom('events').select('actor').where('kind', '=', kind).orderBy('id').execute();
  expect(kept.map(({ actor }) => actor)).toEqual(actors);
});
