import { create } from '@bufbuild/protobuf';
import { CommandProgressSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { stopOverdueNote } from '@hoodcloud/domain/attempt/stop-timeout';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProgressBuffer } from '../../gateway/messages/command-progress.ts';
import { resolveIncident } from '../../incidents/incident-service.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { ApiFixture } from '../../testing/http/api-fixture.ts';
import { findRollout } from '../read/rollout-read-model.ts';
import { watchStops } from './stop-watchdog.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
afterAll(() => api.dispose());

const OVERDUE = stopOverdueNote('node.service');
const ignored = (): void => undefined;
let scenes = 0;

/** A node whose agent has begun to stop it. */
async function stopping(agent_capabilities = ['preflight']) {
  const { db } = api.database;
  const name = `slow-${++scenes}`;
  const nodeId = await insertNode(db, { name, chain_profile_id: name, agent_capabilities });
  await db.updateTable('node_components').set({ active: false }).where('node_id', '=', nodeId).execute();
  const rolloutId = await insertRollout(db, { chain_profile_id: name, status: 'running' });
  const rowId = await insertRolloutNode(db, rolloutId, nodeId, { status: 'in_progress', attempt_count: 1 });
  const attemptId = `${rolloutId}.${nodeId}.1`;
  const { id: commandId } = await db
    .insertInto('agent_commands')
    .values({
      ...{ node_id: nodeId, rollout_id: rolloutId, rollout_node_id: rowId, attempt_id: attemptId },
      ...{ operation: 'UPGRADE', status: 'acknowledged', payload: Buffer.from(''), workflow_id: name },
      deadline_at: new Date(Date.now() + 600_000),
    })
    .returning('id')
    .executeTakeFirstOrThrow();
  const buffer = new ProgressBuffer(db, { info: ignored, warn: ignored, error: ignored });
  const incidents = async () => {
    await watchStops(db);
    return db.selectFrom('incidents').selectAll().where('node_id', '=', nodeId).execute();
  };
  const report = async (phase: string, actionName: string, note = '') => {
    buffer.add(nodeId, create(CommandProgressSchema, { commandId, attemptId, phase, actionName, note }));
    await buffer.flush();
    return incidents();
  };
  const command = db.updateTable('agent_commands').where('id', '=', commandId);
  expect(await report('STOPPED', 'stop_node')).toEqual([]);
  return { name, rolloutId, report, incidents, command };
}

it('raises one incident that names the node, shows it on the rollout, and resolves it when the stop ends', async () => {
  const { name, rolloutId, report } = await stopping();
  await report('ROLLBACKING', 'stop_node', OVERDUE);
  expect(await report('ROLLBACKING', 'stop_node', OVERDUE)).toMatchObject([
    { category: 'stop_timed_out', status: 'open', summary: expect.stringMatching(`${name}.*never kills`) },
  ]);
  const sources = { chains: new ChainFiles(() => api.configDir), manifests: { contentHash: async () => null } };
  const [first] = (await findRollout(api.database.db, sources, rolloutId))?.why ?? [];
  expect(first).toMatchObject({ code: 'stop_timed_out', sentence: expect.stringContaining(name) });
  expect(await report('ROLLBACKING', 'stop_node', 'node.service has stopped')).toMatchObject([{ status: 'resolved' }]);
});

it.each([
  ['an undo', 'start_node', OVERDUE, 1],
  ['an undo by 0.1.0', 'start_node', 'x takes longer to stop than its budget; waiting until it has ended by itself', 1],
  ['no ordinary undo', 'stop_node', 'undoing stop_node', 0],
])('raises it for %s', async (_, action, note, count) => {
  const { report } = await stopping();
  await report('STARTING', 'start_node');
  expect(await report('ROLLBACKING', action, note)).toHaveLength(count);
});

it('raises it for 0.1.0, and keeps it open past the deadline until a result comes', async () => {
  const { report, incidents, command } = await stopping([]);
  expect(await report('ROLLBACKING', 'stop_node', 'undoing stop_node')).toMatchObject([{ status: 'open' }]);
  await command.set({ status: 'expired', ended_at: new Date() }).execute();
  expect(await incidents()).toMatchObject([{ status: 'open' }]);
  await command.set({ late_result: '{}' }).execute();
  expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
});

it('does not raise it for a later agent whose stop has failed for another cause', async () => {
  const { report } = await stopping();
  expect(await report('ROLLBACKING', 'stop_node', 'undoing stop_node')).toEqual([]);
});

it('does not raise it again after a person has resolved it', async () => {
  const { report, incidents } = await stopping();
  for (const { id } of await report('ROLLBACKING', 'stop_node', OVERDUE)) {
    await resolveIncident(api.database.db, { id, actor: 'key:test' });
  }
  expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
});
