import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { longTest } from '@hoodcloud/testkit/long-test';
import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { recordResult } from '../gateway/messages/record-result.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

const HEIGHT = 100_000;
const HALT_CONFIG = { halt_config: { path: '/etc/node/app.toml', key: 'halt-height' } };

let lab: RolloutLab;
let api: ApiFixture;
let chain: string;
beforeAll(async () => {
  lab = await RolloutLab.open();
  api = await ApiFixture.create({ database: lab.database });
});
afterAll(async () => {
  await api.dispose();
  await lab.close();
});
beforeEach(async () => {
  lab.script = {};
  chain = `chain-${randomUUID().slice(0, 8)}`;
  const health = { healthy_expression: 'true', synced_expression: 'true', height_metric: 'height' };
  const profile = {
    chain_profile_id: chain,
    node_types: ['validator'],
    binaries: [{ name: 'geth' }, { name: 'reth' }],
    health,
  };
  await api.writeConfig(`${chain}/profile.yaml`, JSON.stringify(profile));
  const pace = { best_height: 1_000, block_interval_ms: 6_000, grew_at: new Date() };
  await lab.db
    .insertInto('chain_heights')
    .values({ chain_profile_id: chain, ...pace })
    .execute();
});

async function addNode(binary_name: string, height: number | null = 1_000): Promise<string> {
  const agent = { agent_capabilities: [...AGENT_CAPABILITIES], platform: 'linux/amd64' };
  const id = await insertNode(lab.db, { chain_profile_id: chain, height, ...agent });
  await lab.db.updateTable('node_components').set({ binary_name }).where('node_id', '=', id).execute();
  await lab.db.updateTable('node_config_state').set({ binary_name }).where('node_id', '=', id).execute();
  return id;
}

async function request(binary_name: string, digit: string, fork: object = {}) {
  const names = { upgrade_id: `${binary_name}-${digit}`, chain_profile_id: chain, node_type: '*' };
  const file = { target_url: 'https://example.invalid/file', target_checksum: checksumOf(digit) };
  const release = { binary_name, target_version: `v2.0.${digit}`, ...file, fork: { halt_height: HEIGHT, ...fork } };
  await api.writeConfig(`upgrades/${chain}/${names.upgrade_id}.yaml`, JSON.stringify({ ...names, ...release }));
  return api.call<RolloutDetail & Problem>('POST', '/rollouts', names);
}

async function start(...release: Parameters<typeof request>): Promise<string> {
  const { status, body } = await request(...release);
  expect(status, JSON.stringify(body)).toBe(201);
  expect((await api.call('POST', `/rollouts/${body.id}/start`, {})).status).toBeLessThan(300);
  return body.id;
}

const allAre = (id: string, state: string) =>
  lab.waitFor(`every node ${state}`, async () => {
    const rows = await lab.rows(id);
    return rows.length > 0 && rows.every((row) => row.stage_state === state);
  });

async function arm(...release: Parameters<typeof request>): Promise<string> {
  const id = await start(...release);
  await allAre(id, 'armed');
  return id;
}

async function swap(rolloutId: string, nodeId: string): Promise<void> {
  const ids = { commandId: randomUUID(), attemptId: attemptId(rolloutId, nodeId, 1) };
  const result = create(CommandResultSchema, { ...ids, operation: Operation.UPGRADE, outcome: Outcome.COMPLETED });
  expect(await recordResult(lab.db, nodeId, result)).toBe('applied');
}

const forkOf = async (id: string) => (await api.call<RolloutDetail>('GET', `/rollouts/${id}`)).body.fork;

it('arms each client for the height, counts the nodes of all, and takes all across', async () => {
  const [geth, reth] = [await addNode('geth'), await addNode('reth')];
  await addNode('signer', null);
  const first = await arm('geth', '1');
  expect(await forkOf(first)).toMatchObject({
    verdict: { code: 'not_ready' },
    readiness: { ready: 1, total: 2 },
    nodes: [{ node_id: reth, problem: 'not_in_rollout', detail: expect.stringContaining('It runs reth') }, {}],
  });

  const second = await arm('reth', '2');
  for (const id of [first, second]) {
    expect((await forkOf(id))?.verdict.sentence).toBe('Ready for the fork: 2 of 2 nodes armed.');
  }
  const owners = await lab.db.selectFrom('active_chains').selectAll().where('chain_profile_id', '=', chain).execute();
  expect(owners.map(({ owner_id }) => owner_id)).toEqual([second]);

  // The rollout that has yielded does not wait for the owner, whose node has not swapped yet.
  await swap(first, geth);
  await lab.until(first, 'completed');
  expect(await forkOf(first)).toMatchObject({ readiness: { total: 2 } });
  await swap(second, reth);
  await lab.until(second, 'completed');
});

longTest(
  'arms a forgotten client after the other has swapped, and upgrades a halted node that was never armed',
  async () => {
    const [geth, unarmed, reth] = [await addNode('geth'), await addNode('geth'), await addNode('reth')];
    lab.script.agent = ({ nodeId, operation }) =>
      nodeId === unarmed && operation === 'STAGE'
        ? { outcome: 'refused', error: 'no space' }
        : { outcome: 'completed' };
    const first = await start('geth', '1');
    await lab.waitFor('one armed', async () => (await lab.rows(first)).some((row) => row.stage_state === 'armed'));
    await swap(first, geth);
    const second = await arm('reth', '2');

    await lab.db
      .updateTable('chain_heights')
      .set({ best_height: HEIGHT })
      .where('chain_profile_id', '=', chain)
      .execute();
    await lab.db.updateTable('nodes').set({ height: HEIGHT }).where('id', '=', unarmed).execute();
    const halted = { halt_height: HEIGHT, active: false };
    await lab.db.updateTable('node_components').set(halted).where('node_id', '=', unarmed).execute();
    await lab.until(first, 'completed');
    expect((await lab.rows(first)).map(({ status }) => status)).toEqual(['succeeded', 'succeeded']);
    await swap(second, reth);
    await lab.until(second, 'completed');
  },
);

longTest('replaces the release of one client, and leaves the other armed', async () => {
  await Promise.all([addNode('geth'), addNode('reth')]);
  const [first, second] = [await arm('geth', '1'), await arm('reth', '2')];
  const hotfix = await arm('geth', '3');
  await lab.until(first, 'canceled');
  await allAre(second, 'armed');
  expect((await forkOf(hotfix))?.verdict.code).toBe('ready');

  await lab.order(second, 'cancel');
  await lab.until(second, 'canceled');
  expect(await forkOf(hotfix)).toMatchObject({ verdict: { code: 'not_ready' }, readiness: { ready: 1, total: 2 } });
});

longTest('restarts one node of the chain at a time for the halt height, whatever its client', async () => {
  await Promise.all([addNode('geth'), addNode('geth'), addNode('reth')]);
  lab.script.agent = ({ payload }) => (payload.activation ? 'silent' : { outcome: 'completed' });
  const restarts = (id: string) => lab.commandsOf(id, 'STAGE').filter(({ payload }) => payload.activation).length;
  const first = await start('geth', '1', HALT_CONFIG);
  await lab.waitFor('a restart', async () => restarts(first) === 1);
  const second = await start('reth', '2', HALT_CONFIG);
  await allAre(second, 'staged');
  expect((await lab.rows(second)).map(({ stage_goal }) => stage_goal)).toEqual(['staged']);
  lab.script = {};
  await allAre(first, 'armed');
  await allAre(second, 'armed');
});

it('refuses another height, and a second component of an armed node', async () => {
  const [geth] = [await addNode('geth'), await addNode('reth')];
  await arm('geth', '1');
  expect((await request('reth', '2', { halt_height: HEIGHT + 1 })).body.detail).toContain('for the same fork');
  const component = { binary_name: 'reth', runtime_type: 'process', artifact_kind: 'file', active: true } as const;
  await lab.db
    .insertInto('node_components')
    .values({ node_id: geth, ...component })
    .execute();
  expect((await request('reth', '2')).body.detail).toContain('run both');
});
