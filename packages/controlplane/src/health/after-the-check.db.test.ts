import { randomUUID } from 'node:crypto';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { listRolloutNodes } from '../rollouts/read/rollout-node-read-model.ts';
import { loadHealthHolds } from '../rollouts/snapshot/load-health-holds.ts';
import { chainHealth, HealthFixture, NEW } from '../testing/health/health-fixture.ts';
import { passedCheck } from '../testing/health/passed-check.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { loadBystanders } from './load-witnesses.ts';
import { upgradeWatch } from './upgrade-watch.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

const NOW = sql`clock_timestamp()`;

it('a crash after the check opens an incident that names the rollout and offers its rollback', async () => {
  const node = await aNode();
  const { rollout_id } = await passedCheck(fixture, node);
  await node.report({ restarts: 1 });
  await node.watch();
  expect(await node.incidents()).toMatchObject([
    {
      category: 'upgrade_regressed',
      rollout_id,
      summary: expect.stringContaining(`hoodctl rollout rollback ${rollout_id}`),
    },
  ]);
  expect((await loadHealthHolds(fixture.db, rollout_id)).troubled).toMatchObject([{ regressedAt: expect.any(Number) }]);
});

it.each([
  ['was catching up', signs('SS', { currentTurn: undefined }), expect.any(Number)],
  ['was down', { ...signs('SS'), active: false, mainPid: 0 }, expect.any(Number)],
  ['was at the head all along', signs('SSM'), null],
])('tells since when a validator that misses blocks is back, if it %s', async (_, before, awayAt) => {
  const chainProfileId = randomUUID();
  const validator = await aNode({ chain: chainProfileId });
  for (const report of [signs('SS'), before, signs('SSMMMMMMMM')]) await validator.report(report);
  expect(await loadBystanders(fixture.db, { rolloutId: randomUUID(), chainProfileId }, new Date())).toMatchObject([
    { signing: { status: 'not_signing' }, awayAt },
  ]);
});

it.each([
  ['has swapped for it', 'pending', 'activated', false],
  ['had swapped before it was canceled', 'skipped', 'activated', false],
  ['is only armed', 'pending', 'armed', true],
])('a patch is followed by a fork, and its crashed node %s', async (_, status, stage_state, isBlamed) => {
  const node = await aNode();
  await passedCheck(fixture, node);
  const fork = await insertRollout(fixture.db, { status: 'canceled', start_at_height: 500 });
  const later = new Date(Date.now() + 1_000);
  await insertRolloutNode(fixture.db, fork, node.nodeId, { status, stage_state, stage_changed_at: later });
  await node.report({ restarts: 1 });
  await node.watch();
  expect((await node.incidents()).some(({ category }) => category === 'upgrade_regressed')).toBe(isBlamed);
});

it.each([
  ['has halted for a fork while the control plane was away', 100n, 120, false],
  ['has halted for a fork between two heartbeats', 20n, 4, false],
  ['has a plan file that was written ahead', 100n, 5, true],
  ['has the plan file of an earlier fork', 2n, 120, true],
])('a node crashes after a patch, and %s', async (_, height, unseenSeconds, isBlamed) => {
  const node = await aNode();
  await passedCheck(fixture, node);
  await node.report({ restarts: 1, haltNotice: { height, planName: 'v2' } });
  await node.set({ height_grew_at: new Date(Date.now() - unseenSeconds * 1000) });
  await node.watch();
  expect((await node.incidents()).some(({ category }) => category === 'upgrade_regressed')).toBe(isBlamed);
});

it('a patch is not blamed when its node halts for a fork while it catches up with its chain', async () => {
  const node = await aNode({ chain: 'ahead' });
  await passedCheck(fixture, node);
  await node.report({ restarts: 1, haltNotice: { height: 100n, planName: 'v2' } });
  await sql`insert into chain_heights (chain_profile_id, best_height, grew_at) values ('ahead', 130, now())
            on conflict (chain_profile_id) do update set best_height = 130`.execute(fixture.db);
  await node.watch();
  expect((await node.incidents()).map(({ category }) => category)).not.toContain('upgrade_regressed');
});

it.each(['halted', 'swapped'])(
  'a doubt about a patch keeps no page back once its node has %s for a fork',
  async (how) => {
    const node = await aNode();
    const { id } = await passedCheck(fixture, node);
    const watch_reason = JSON.stringify({ code: 'fell_behind' });
    await fixture.db.updateTable('health_validations').set({ watch_reason }).where('id', '=', id).execute();
    const fork = await insertRollout(fixture.db, { status: 'canceled', start_at_height: 100 });
    const stage_state = how === 'swapped' ? 'activated' : 'armed';
    await insertRolloutNode(fixture.db, fork, node.nodeId, { stage_state, stage_changed_at: NOW });
    await node.report({ restarts: 1, haltNotice: { height: 100n, planName: 'v2' } });
    await node.set({ height_grew_at: new Date(Date.now() - 120_000) });
    await node.watch();
    expect(await fixture.validationRow(id)).toMatchObject({ watch_reason: null, regressed_at: null });
  },
);

it('the page for a node that has swapped by itself names the fork, and not the patch before it', async () => {
  const node = await aNode({ chain: 'swapped' });
  const patch = await insertRollout(fixture.db, { chain_profile_id: 'swapped', status: 'completed' });
  await insertRolloutNode(fixture.db, patch, node.nodeId, { status: 'succeeded', attempt_count: 1, ended_at: NOW });
  const fork = await insertRollout(fixture.db, { chain_profile_id: 'swapped', status: 'paused', start_at_height: 500 });
  await insertRolloutNode(fixture.db, fork, node.nodeId, { stage_state: 'activated' });
  await node.report({ active: false, crashed: true, mainPid: 0 });
  expect(await node.incidents(600)).toMatchObject([{ summary: expect.stringContaining(`rollout ${fork}`) }]);
});

it('one crash is one page, although each component of a group has a watch', async () => {
  const node = await aNode();
  for (const _ of [1, 2]) {
    const { rollout_node_id } = await passedCheck(fixture, node);
    await fixture.db
      .updateTable('rollout_nodes')
      .set({ status: 'succeeded' })
      .where('id', '=', rollout_node_id)
      .execute();
  }
  await node.report({ restarts: 1 });
  await node.watch();
  const incidents = await fixture.db
    .selectFrom('incidents')
    .select('severity')
    .where('node_id', '=', node.nodeId)
    .execute();
  expect(incidents.map(({ severity }) => severity).sort()).toEqual(['critical', 'warning']);
});

it('lag holds the rollout until it is over, and nothing counts once the watch has ended', async () => {
  const node = await aNode();
  const { rollout_id } = await passedCheck(fixture, node);
  const troubledBy = async (report, inMs) => {
    await node.report(report);
    await node.watch(inMs);
    return (await loadHealthHolds(fixture.db, rollout_id)).troubled;
  };
  expect(await troubledBy({ metrics: metricsOf({ catching_up: 1 }) })).toMatchObject([{ regressedAt: null }]);
  expect(await troubledBy({})).toEqual([]);
  expect(await troubledBy({ restarts: 1 }, 700_000)).toEqual([]);
});

it('trouble that the watch is following gets no second page', async () => {
  const node = await aNode();
  await passedCheck(fixture, node);
  await node.report({ metrics: [], metricsError: 'timed out' });
  await node.watch();
  expect(await node.incidents(100)).toEqual([]);
  await node.watch(700_000);
  expect(await node.incidents(100)).toMatchObject([{ category: 'node_unhealthy' }]);
});

it.each(['watched', 'left stopped'])('a node that is %s shows its problem beside its success', async (kind) => {
  const node = await aNode();
  const { rollout_id, rollout_node_id, id } = await passedCheck(fixture, node);
  const row = { status: 'succeeded', attempt_count: 1, installed_checksum: NEW, left_stopped: kind !== 'watched' };
  await fixture.db.updateTable('rollout_nodes').set(row).where('id', '=', rollout_node_id).execute();
  if (row.left_stopped) await fixture.db.deleteFrom('health_validations').where('id', '=', id).execute();
  const problemAfter = async (report) => {
    await node.report(report);
    return (await listRolloutNodes(fixture.db, {}, rollout_id, { limit: 1 })).items[0].problem?.code;
  };
  expect(await problemAfter({ active: false, mainPid: 0 })).toBeUndefined();
  expect(await problemAfter({ active: false, mainPid: 0, crashed: true })).toBe('component_crashed');
  expect(await problemAfter({ metrics: metricsOf({ catching_up: 1 }) })).toBe('node_syncing');
  expect(await problemAfter({})).toBeUndefined();
});

it('a standby that ignores the validator key in its key file pages, until it signs', async () => {
  const node = await aNode();
  await node.report(signs('', { standing: 'inactive', keys: { identity: 'BB', count: 1 }, ignoredKey: 'AA' }));
  expect(await node.incidents()).toMatchObject([{ summary: expect.stringContaining('with AA in its key file') }]);
  await node.report(signs('SSS'));
  expect(await node.incidents()).toEqual([]);
});

it('a release is not blamed for trouble in a halt that an unchanged node sees too, nor right after it', async () => {
  const [node, unchanged] = [await aNode({ chain: 'halt' }), await aNode({ chain: 'halt' })];
  await unchanged.report({});
  const { id } = await passedCheck(fixture, node);
  await node.report({ metrics: metricsOf({ height: 0 }) });
  await sql`update node_heartbeats set received_at = received_at - interval '2 minutes'`.execute(fixture.db);
  await sql`update health_validations set ended_at = ended_at - interval '2 minutes' where id = ${id}`.execute(
    fixture.db,
  );
  const watch = upgradeWatch(fixture.services, new ChainEvaluators(async () => chainHealth(), fixture.services.log));
  for (const stillMs of [120_000, 0]) {
    await node.report({ metrics: metricsOf({ height: 0 }) });
    await fixture.db
      .updateTable('chain_heights')
      .set({ grew_at: new Date(Date.now() - stillMs) })
      .where('chain_profile_id', '=', 'halt')
      .execute();
    await watch.run(new Date());
    expect((await fixture.validationRow(id)).regressed_at).toBeNull();
  }
  expect((await fixture.validationRow(id)).watch_reason.params.rule).toContain('metrics.height');
});
