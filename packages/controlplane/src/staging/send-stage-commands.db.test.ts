import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { checksumOf, insertNode, insertPolicy, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';
import { sendStageCommands } from './send-stage-commands.ts';
import { takeStagingResults } from './staging-results.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }\n');
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
beforeEach(() =>
  api.database.pool.query('truncate rollouts, rollout_nodes, agent_commands, active_chains, policies cascade'),
);
afterAll(() => api.dispose());

const ignored = () => undefined;
const log = { info: ignored, warn: ignored, error: ignored };
const sources = () => ({ chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() });
const look = () => sendStageCommands(api.database.db, sources(), log, new Date());

/** What the latest command of a node says. */
async function reported(nodeId: string) {
  const command = await api.database.db
    .selectFrom('agent_commands')
    .select('payload')
    .where('node_id', '=', nodeId)
    .orderBy('created_at', 'desc')
    .orderBy('id', 'desc')
    .executeTakeFirstOrThrow();
  return decodeUpgradePayload(command.payload);
}

it('a staging command names the artifact and its checksum', async () => {
  const { db } = api.database;
  const id = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), stage: true });
  const nodeId = await insertNode(db);
  await insertRolloutNode(db, id, nodeId, { previous_version: 'v1.0.0' });
  expect(await look()).toBe(1);
  const { artifact } = await reported(nodeId);
  expect(artifact).toMatchObject({ url: 'https://example.org/v2.0.0', checksum: checksumOf('b') });
});

it('a node that is staged without a fork says if its binary names another version', async () => {
  const { db, pool } = api.database;
  const id = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), stage: true });
  await insertRolloutNode(db, id, await insertNode(db), { previous_version: 'v1.0.0' });
  await look();
  await pool.query(`update agent_commands
    set status = 'completed', outcome = 'completed', ended_at = now(), result = '{"trial_output": "v1.0.0"}'`);
  await takeStagingResults(db);
  expect(await db.selectFrom('rollout_nodes').select(['stage_state', 'stage_error']).execute()).toEqual([
    { stage_state: 'staged', stage_error: 'the staged binary says that it is v1.0.0, not v2.0.0' },
  ]);
});

/** A running rollout that agents activate at height 500, with one node that has not been sent a command yet. */
async function activated(): Promise<string> {
  const { db } = api.database;
  const rolloutId = await insertRollout(db, {
    status: 'running',
    targets_resolved_at: new Date(),
    stage: true,
    start_at_height: 500,
    activation: 'height',
    strategy: 'all_at_once',
  });
  const nodeId = await insertNode(db, { last_heartbeat_at: new Date() });
  await insertRolloutNode(db, rolloutId, nodeId, { previous_version: 'v1.0.0' });
  return nodeId;
}

it('an armed node gets an expiry; a held node is disarmed, and armed again when the hold ends', async () => {
  const { db } = api.database;
  const nodeId = await activated();
  await look();
  expect((await reported(nodeId)).activation).toMatchObject({ height: 500n, lapseAfterSeconds: 86_400 });
  const hold = {
    node_id: nodeId,
    kind: 'hold',
    actor: 'key:test',
    reason: 'its disk is looked at',
    expires_at: new Date(Date.now() + 3_600_000),
  } as const;
  await db.insertInto('node_holds').values(hold).execute();
  await look();
  expect((await reported(nodeId)).activation).toBeUndefined();
  await db.deleteFrom('node_holds').where('node_id', '=', nodeId).execute();
  await look();
  expect((await reported(nodeId)).activation).toMatchObject({ height: 500n });
});

it('a node that is pinned to another version is disarmed, and armed again when the pin expires', async () => {
  const { db } = api.database;
  const nodeId = await activated();
  await look();
  expect((await reported(nodeId)).activation).toMatchObject({ height: 500n });
  const pin = {
    kind: 'pin',
    binary_name: 'cometbft',
    version: 'v0.0.1',
    actor: 'key:test',
    reason: 'archive',
  } as const;
  await db
    .insertInto('node_holds')
    .values({ ...pin, node_id: nodeId })
    .execute();
  await look();
  expect((await reported(nodeId)).activation).toBeUndefined();
  await db
    .updateTable('node_holds')
    .set({ expires_at: new Date(0) })
    .where('node_id', '=', nodeId)
    .execute();
  await look();
  expect((await reported(nodeId)).activation).toMatchObject({ height: 500n });
});

it.each([
  ['its own height metric', ', height_metric: own_height', 401, 'own_height'],
  ["the chain's height metric if its own counts something else", ', height_metric: own_height', 900, 'chain_height'],
  ["the chain's height metric if it names none", '', 401, 'chain_height'],
])('a client with its own health rules is armed with %s', async (_, field, value, heightMetric) => {
  const health = `{ healthy_expression: metrics.up == 1, synced_expression: metrics.up == 1${field} }`;
  const profile = TEST_PROFILE.replace('- name: cometbft', `- name: first\n  - { name: cometbft, health: ${health} }`);
  await api.writeConfig('testchain/profile.yaml', `${profile}  height_metric: chain_height\n`);
  onTestFinished(() => api.writeConfig('testchain/profile.yaml', TEST_PROFILE));
  const nodeId = await activated();
  const components = [{ binary_name: 'cometbft', metrics: [{ name: 'own_height', labels: {}, value }] }];
  await api.database.pool.query(
    'insert into node_heartbeats (node_id, session_id, components, judged) values ($1, gen_random_uuid(), $2, $3)',
    [nodeId, JSON.stringify(components), { height: 400 }],
  );
  await look();
  expect((await reported(nodeId)).activation).toMatchObject({ heightMetric });
});

it('a freeze disarms every node that it covers', async () => {
  const nodeId = await activated();
  await look();
  expect((await reported(nodeId)).activation).toBeDefined();
  const [from, to] = [-60_000, 3_600_000].map((ms) => new Date(Date.now() + ms).toISOString());
  await insertPolicy(api.database.db, 'freeze', 'payout', { from, to, reason: 'payouts' });
  await look();
  expect((await reported(nodeId)).activation).toBeUndefined();
});

it('a rollout that sets the halt height stages every node at once, and arms one at a time', async () => {
  const { db } = api.database;
  const [first, second] = [await activated(), await insertNode(db, { last_heartbeat_at: new Date() })];
  const halt_config = { path: '/etc/app.toml', format: 'toml', keys: [{ key: 'halt-height', valueJson: '500' }] };
  const { id } = await db
    .updateTable('rollouts')
    .set({ release_spec: JSON.stringify({ halt_config }) })
    .returning('id')
    .executeTakeFirstOrThrow();
  await insertRolloutNode(db, id, second, { previous_version: 'v1.0.0' });
  const armed = async () =>
    (await Promise.all([first, second].map(reported))).filter(({ activation }) => activation).length;
  const answer = () =>
    api.database.pool.query(
      'update agent_commands set result_taken_at = now(); update rollout_nodes set stage_state = stage_goal',
    );
  expect([await look(), await look(), await armed()]).toEqual([2, 0, 0]);
  await answer();
  expect([await look(), await look(), await armed()]).toEqual([1, 0, 1]);
  await answer();
  expect([await look(), await armed()]).toEqual([1, 2]);
});
