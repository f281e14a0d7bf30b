import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { rolloutFacts, versionsOf } from '@hoodcloud/contracts/http/view-text';
import { insertArmedFork, swapAtFork } from '@hoodcloud/testkit/rollout-history-rows';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Database } from '../../db/database.ts';
import { ApiFixture } from '../../testing/http/api-fixture.ts';

let api: ApiFixture;
let db: Database;
beforeAll(async () => {
  api = await ApiFixture.create();
  db = api.database.db;
});
afterAll(() => api.dispose());

const read = async (id: string) => (await api.call<RolloutDetail>('GET', `/rollouts/${id}`)).body;
const problems = async (id: string) => (await read(id)).fork?.nodes.map((node) => `${node.node_name} ${node.problem}`);

it('counts every node of the chain that needs the upgrade, and no other', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'all', ['sentry', 'sentry']);
  const add = (name: string, row = {}) => insertNode(db, { name, chain_profile_id: 'all', height: 880, ...row });
  await add('all-removed', { removed_at: new Date(), state: 'terminated' });
  await add('elsewhere', { chain_profile_id: 'another' });
  const relayer = await add('all-relayer', { height: null });
  await db.updateTable('node_components').set({ binary_name: 'hermes' }).where('node_id', '=', relayer).execute();
  expect((await read(rolloutId)).fork?.readiness).toMatchObject({ all_ready: true, ready: 2, total: 2 });

  await add('all-validator');
  await add('all-unjoined', { runningChecksum: null, joined_at: null, last_heartbeat_at: null, height: null });
  const skipped = { status: 'skipped', status_reason: 'never_joined' } as const;
  await db.updateTable('rollout_nodes').set(skipped).where('node_id', 'in', nodeIds.slice(1)).execute();
  const { fork } = await read(rolloutId);
  expect(fork?.verdict.code).toBe('not_ready');
  expect(fork?.readiness).toEqual({
    ...{ all_ready: false, ready: 1, total: 4 },
    node_types: [
      { node_type: 'sentry', ready: 1, total: 2 },
      { node_type: 'validator', ready: 0, total: 2 },
    ],
  });
  expect(fork?.nodes).toMatchObject([
    { node_name: 'all-2', problem: 'skipped', detail: expect.any(String) },
    { node_name: 'all-unjoined', problem: 'offline', height: null },
    { node_name: 'all-validator', problem: 'not_in_rollout', status: null, height: 880, version: 'v1.0.0' },
    { node_name: 'all-1', ready: true, sentence: 'Is armed and swaps by itself at the height.' },
  ]);
});

it('a chain without nodes is not ready', async () => {
  const { rolloutId } = await insertArmedFork(db, 'none', []);
  expect((await read(rolloutId)).fork).toMatchObject({
    verdict: { code: 'not_ready' },
    readiness: { all_ready: false },
  });
});

it('a hold or a pause makes an armed node not ready, before its agent has answered', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'held', ['validator', 'rpc']);
  const holds = nodeIds.map((node_id, expired) => {
    const expires_at = new Date(Date.now() + (expired ? -1000 : 3_600_000));
    return { node_id, kind: 'hold', actor: 'ann', reason: 'disk swap', expires_at } as const;
  });
  await db.insertInto('node_holds').values(holds).execute();
  expect(await problems(rolloutId)).toEqual(['held-1 held', 'held-2 null']);
  await db.updateTable('rollouts').set({ status: 'paused' }).where('id', '=', rolloutId).execute();
  expect(await problems(rolloutId)).toEqual(['held-1 paused', 'held-2 paused']);
});

it('a completed rollout shows its fork until the validator that it left out has crossed', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'left', ['sentry']);
  const validator = await insertNode(db, { name: 'left-validator', chain_profile_id: 'left', height: 1000 });
  await swapAtFork(db, 'left', nodeIds, 80);
  await db.updateTable('chain_heights').set({ best_height: 1330 }).where('chain_profile_id', '=', 'left').execute();
  await db.updateTable('nodes').set({ height: 1330 }).where('id', 'in', nodeIds).execute();
  await db.updateTable('rollout_nodes').set({ status: 'succeeded' }).where('rollout_id', '=', rolloutId).execute();
  const ended = { status: 'completed', ended_at: new Date() } as const;
  await db.updateTable('rollouts').set(ended).where('id', '=', rolloutId).execute();
  expect((await read(rolloutId)).fork).toMatchObject({
    verdict: { code: 'own_nodes_broken', sentence: expect.stringContaining('left-validator is not in this rollout') },
    readiness: { ready: 1, total: 2 },
  });

  await db.updateTable('nodes').set({ height: 1329 }).where('id', '=', validator).execute();
  await insertNode(db, { chain_profile_id: 'left', height: 5, created_at: new Date(Date.now() + 1000) });
  expect((await read(rolloutId)).fork).toBeNull();
});

it('a node that is still armed with the release before a hotfix is not ready for the hotfix', async () => {
  const { rolloutId: earlier, nodeIds } = await insertArmedFork(db, 'hotfix', ['validator']);
  // Only one rollout can hold the chain.
  await db.updateTable('rollouts').set({ status: 'completed' }).where('id', '=', earlier).execute();
  await db.deleteFrom('active_chains').where('owner_id', '=', earlier).execute();
  const fork = { stage: true, activation: 'plan', plan_name: 'v2', start_at_height: 1000 } as const;
  const hotfix = await insertRollout(db, {
    ...fork,
    chain_profile_id: 'hotfix',
    status: 'running',
    target_version: 'v2.0.1',
  });
  await insertRolloutNode(db, hotfix, nodeIds[0] ?? '', { stage_state: 'not_ready', stage_error: 'wrong checksum' });
  expect((await read(hotfix)).fork?.nodes).toMatchObject([
    { ready: false, problem: 'staging_failed', detail: 'It swaps to v2.0.0 at the height. wrong checksum' },
  ]);
});

it('names the versions that the nodes come from, also before the rollout has nodes', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'mixed', ['validator', 'validator', 'validator']);
  const rollout = db.updateTable('rollouts').where('id', '=', rolloutId);
  await rollout.set({ source_version: null }).execute();
  const first = nodeIds.slice(0, 1);
  await db.updateTable('rollout_nodes').set({ previous_version: 'v1.10.0' }).where('node_id', 'in', first).execute();
  expect(versionsOf(await read(rolloutId))).toBe('v1.0.0, v1.10.0 → v2.0.0');

  await db.deleteFrom('rollout_nodes').where('rollout_id', '=', rolloutId).execute();
  await rollout.set({ status: 'pending', targets_resolved_at: null }).execute();
  expect(versionsOf(await read(rolloutId))).toBe('v1.0.0 → v2.0.0');
  expect(await problems(rolloutId)).toEqual([1, 2, 3].map((number) => `mixed-${number} not_started`));
});

it('does not say that a node has the old binary while the new one keeps crashing', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'exits', ['sentry', 'sentry']);
  const stuck = { height: 1000, height_grew_at: new Date(Date.now() - 90_000) };
  await db.updateTable('chain_heights').set({ best_height: 1000 }).where('chain_profile_id', '=', 'exits').execute();
  await db.updateTable('nodes').set(stuck).where('id', 'in', nodeIds).execute();
  const down = { crashed: true, running_checksum: null, halt_height: 1000, halt_plan: 'v2' };
  await db.updateTable('node_components').set(down).where('node_id', 'in', nodeIds).execute();
  const installed = { installed_checksum: checksumOf('b') };
  await db.updateTable('node_components').set(installed).where('node_id', '=', nodeIds[0]).execute();
  expect(await problems(rolloutId)).toEqual(['exits-1 down', 'exits-2 not_swapped']);
});

it.each(['completed', 'canceled'])('a fork at a halt height that is %s still warns of a rollback', async (status) => {
  const { rolloutId } = await insertArmedFork(db, `ended-${status}`, []);
  const ended = { status, activation: 'height', plan_name: null, start_at_height: 500 };
  await db.updateTable('rollouts').set(ended).where('id', '=', rolloutId).execute();
  expect(Object.fromEntries(rolloutFacts(await read(rolloutId)))['Data migration']).toContain('cannot follow');
});

it('does not call a node ready that keeps crashing after the fork', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'loops', ['validator', 'sentry']);
  await swapAtFork(db, 'loops', nodeIds, 90);
  const restart_times = [10, 50, 90, 130].map((seconds) => new Date(Date.now() - seconds * 1000));
  await db.updateTable('node_components').set({ restart_times }).where('node_id', '=', nodeIds[0]).execute();
  expect(await problems(rolloutId)).toEqual(['loops-1 crashing', 'loops-2 null']);
  expect((await read(rolloutId)).fork.verdict.sentence).toContain('loops-1 has the new binary and keeps crashing');
});

it.each(['validating', 'succeeded'] as const)(
  'names a %s node on which the old binary was put back',
  async (status) => {
    const chain = `back-${status}`;
    const { rolloutId, nodeIds } = await insertArmedFork(db, chain, ['sentry', 'sentry']);
    await swapAtFork(db, chain, nodeIds, 50);
    const swapped = (secondsAgo) => {
      const phase_changed_at = new Date(Date.now() - secondsAgo * 1000);
      const facts = { status, running_checksum: checksumOf('b'), phase_changed_at };
      return db.updateTable('rollout_nodes').set(facts).where('rollout_id', '=', rolloutId).execute();
    };
    const old = { running_checksum: checksumOf('a'), installed_checksum: checksumOf('a') };
    await db.updateTable('node_components').set(old).where('node_id', '=', nodeIds[0]).execute();
    // The last heartbeat may have been collected before the swap.
    await swapped(2);
    expect(await problems(rolloutId)).toEqual([`${chain}-1 null`, `${chain}-2 null`]);

    await swapped(30);
    expect((await read(rolloutId)).fork).toMatchObject({
      verdict: { code: 'own_nodes_broken', sentence: expect.stringContaining(`${chain}-1 runs the old binary again`) },
      nodes: [
        { problem: 'old_binary', ready: false, version: 'v1.0.0' },
        { problem: null, ready: true },
      ],
    });
  },
);
