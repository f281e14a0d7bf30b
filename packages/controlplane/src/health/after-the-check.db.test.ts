import { randomUUID } from 'node:crypto';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { listNodeUpgrades } from '../nodes/node-upgrades.ts';
import { listRolloutNodes } from '../rollouts/read/rollout-node-read-model.ts';
import { loadHealthHolds } from '../rollouts/snapshot/load-health-holds.ts';
import { chainHealth, HealthFixture, NEW, OLD } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { loadBystanders } from './load-witnesses.ts';
import { missedTurns } from './missed-turns.ts';
import { recordBaselines } from './record-baselines.ts';
import { upgradeWatch } from './upgrade-watch.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

const NOW = sql`clock_timestamp()`;

async function passedCheck(node) {
  await node.report({});
  const id = await fixture.validation(node.nodeId);
  const baseline = JSON.stringify({ healthy: true, synced: true, othersDown: [] });
  const passed = { status: 'passed', baseline, ended_at: NOW, watch_until: new Date(Date.now() + 600_000) };
  await fixture.db.updateTable('health_validations').set(passed).where('id', '=', id).execute();
  return fixture.validationRow(id);
}

it('a crash after the check opens an incident that names the rollout and offers its rollback', async () => {
  const node = await aNode();
  const { rollout_id } = await passedCheck(node);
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
  await passedCheck(node);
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
  await passedCheck(node);
  await node.report({ restarts: 1, haltNotice: { height, planName: 'v2' } });
  await node.set({ height_grew_at: new Date(Date.now() - unseenSeconds * 1000) });
  await node.watch();
  expect((await node.incidents()).some(({ category }) => category === 'upgrade_regressed')).toBe(isBlamed);
});

it('a patch is not blamed when its node halts for a fork while it catches up with its chain', async () => {
  const node = await aNode({ chain: 'ahead' });
  await passedCheck(node);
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
    const { id } = await passedCheck(node);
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
    const { rollout_node_id } = await passedCheck(node);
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
  const { rollout_id } = await passedCheck(node);
  const troubledBy = async (report, inMs) => {
    await node.report(report);
    await node.watch(inMs);
    return (await loadHealthHolds(fixture.db, rollout_id)).troubled;
  };
  expect(await troubledBy({ metrics: metricsOf({ catching_up: 1 }) })).toMatchObject([{ regressedAt: null }]);
  expect(await troubledBy({})).toEqual([]);
  expect(await troubledBy({ restarts: 1 }, 700_000)).toEqual([]);
});

it('a failed attempt counts the blocks that were missed until the old version signs', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const setRow = (values) =>
    fixture.db.updateTable('rollout_nodes').set(values).where('id', '=', rollout_node_id).execute();
  const missedAfter = async (turns) => {
    await node.report(signs(turns));
    await missedTurns(fixture.services).run(new Date());
    return (await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 })).items[0].missed;
  };
  await node.report(signs('MSS'));
  await setRow({ started_at: NOW });
  await node.report(signs('MSSSMM'));
  await setRow({ status: 'failed', ended_at: NOW });
  expect(await missedAfter('MSSSMMM')).toEqual({ count: 3, unit: 'block', at_least: true });
  expect(await missedAfter('MSSSMMMMSSM')).toEqual({ count: 4, unit: 'block', at_least: false });
});

it('a rollback that has passed its check has its count at once', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  await node.report(signs('SSS'));
  await row.set({ started_at: NOW, attempt_direction: 'rollback' }).execute();
  await node.report(signs('SSSMSS'));
  await row.set({ status: 'rolled_back', ended_at: NOW }).execute();
  await missedTurns(fixture.services).run(new Date());
  const { items } = await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 });
  expect(items[0].missed).toEqual({ count: 1, unit: 'block', at_least: false });
});

it('the count of a fork includes a swap that the agent made before the attempt was started', async () => {
  const node = await aNode();
  const { rollout_id, rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const fork = { activation: 'height', stage: true, start_at_height: 4, strategy: 'all_at_once' };
  await fixture.db.updateTable('rollouts').set(fork).where('id', '=', rollout_id).execute();
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  await node.report({ ...signs('SSS'), runningChecksum: OLD, installedChecksum: OLD });
  await node.report(signs('SSSMMMSS'));
  await row.set({ started_at: NOW, previous_installed_checksum: OLD }).execute();
  await node.report(signs('SSSMMMSSSS'));
  await row.set({ status: 'succeeded', ended_at: NOW }).execute();
  await missedTurns(fixture.services).run(new Date());
  const { items } = await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 });
  expect(items[0].missed).toEqual({ count: 3, unit: 'block', at_least: false });
});

it('a validator that was left stopped is not said to have missed nothing', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  const missed = async () => {
    await missedTurns(fixture.services).run(new Date());
    return (await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 })).items[0].missed;
  };
  await node.report(signs('SSS'));
  await row.set({ started_at: NOW }).execute();
  await node.report(signs('SSSS'));
  await row.set({ status: 'succeeded', left_stopped: true, ended_at: NOW }).execute();
  expect(await missed()).toMatchObject({ at_least: true });
  await node.report(signs('SSSSMMSS'));
  await node.report(signs('SSSSMMSSSS'));
  expect(await missed()).toEqual({ count: 2, unit: 'block', at_least: false });
});

it('an attempt soon after another is held to the older baseline, but counts only its own missed blocks', async () => {
  const node = await aNode();
  await node.report(signs('SSS'));
  const upgrade = await fixture.validation(node.nodeId);
  await fixture.resultOf(upgrade, {});
  await fixture.db
    .updateTable('health_validations')
    .set({ status: 'passed', ended_at: NOW })
    .where('id', '=', upgrade)
    .execute();
  const first = await fixture.validationRow(upgrade);
  const rows = fixture.db.updateTable('rollout_nodes');
  await rows.set({ status: 'succeeded' }).where('id', '=', first.rollout_node_id).execute();
  await node.report(signs('SSSMMSS', { keys: { identity: 'BB', count: 1 } }));

  const id = await fixture.validation(node.nodeId);
  const { rollout_id, rollout_node_id } = await fixture.validationRow(id);
  await fixture.db
    .updateTable('agent_commands')
    .set({ rollout_id, rollout_node_id })
    .where('node_id', '=', node.nodeId)
    .execute();
  await rows.set({ started_at: NOW }).where('id', '=', rollout_node_id).execute();
  await fixture.db.updateTable('health_validations').set({ since: NOW }).where('id', '=', id).execute();
  await recordBaselines(fixture.db, new ChainEvaluators(async () => chainHealth({}), fixture.services.log));
  expect((await fixture.validationRow(id)).baseline.signing).toMatchObject({ keys: { identity: 'AA' }, lastTurn: 7 });
});

it('an unchanged validator that stops signing holds the rollout, unless somebody has stopped it', async () => {
  const [node, validator] = [await aNode({ chain: 'behind' }), await aNode({ chain: 'behind' })];
  await validator.report(signs('SS'));
  const { rollout_id } = await passedCheck(node);
  const running = { status: 'running', ended_at: null, chain_profile_id: 'behind' };
  await fixture.db.updateTable('rollouts').set(running).where('id', '=', rollout_id).execute();
  const troubledBy = async (report) => {
    await validator.report(report);
    await node.watch();
    return (await loadHealthHolds(fixture.db, rollout_id)).troubled;
  };
  expect(await troubledBy(signs('SSMMMMM'))).toMatchObject([{ regressedAt: null }]);
  expect(await troubledBy({ ...signs('SSMMMMM'), active: false })).toEqual([]);
  await validator.set({ signed_at: new Date(Date.now() - 90_000) });
  await sql`update node_heartbeats set received_at = received_at - interval '3 minutes'`.execute(fixture.db);
  await node.report({});
  expect(await troubledBy(signs('SSMMMMM'))).toMatchObject([{ regressedAt: expect.any(Number) }]);
});

it('a release is not blamed for a validator whose sentries somebody has stopped', async () => {
  const [node, sentry] = [await aNode({ chain: 'alone' }), await aNode({ chain: 'alone' })];
  await node.set({ node_type: 'validator' });
  await sentry.set({ node_type: 'sentry' });
  const { rollout_id } = await passedCheck(node);
  await node.report({ metrics: metricsOf({ height: 0 }) });
  for (const active of [true, false]) {
    await sentry.report({ active });
    await node.watch();
    expect((await loadHealthHolds(fixture.db, rollout_id)).troubled).toHaveLength(Number(active));
  }
});

it('trouble that the watch is following gets no second page', async () => {
  const node = await aNode();
  await passedCheck(node);
  await node.report({ metrics: [], metricsError: 'timed out' });
  await node.watch();
  expect(await node.incidents(100)).toEqual([]);
  await node.watch(700_000);
  expect(await node.incidents(100)).toMatchObject([{ category: 'node_unhealthy' }]);
});

it.each(['watched', 'left stopped'])('a node that is %s shows its problem beside its success', async (kind) => {
  const node = await aNode();
  const { rollout_id, rollout_node_id, id } = await passedCheck(node);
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
  const { id } = await passedCheck(node);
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

it("a validator that a later sentry upgrade cuts off gets one page, which names the sentry's rollout", async () => {
  const { db } = fixture;
  const [node, sentry] = [await aNode({ chain: 'later' }), await aNode({ chain: 'later' })];
  await node.set({ node_type: 'validator' });
  await sentry.set({ node_type: 'sentry' });
  await node.report(signs('SS'));
  const checks = [await passedCheck(node), await fixture.validationRow(await fixture.validation(sentry.nodeId))];
  const cutOff = { ...signs('SSMMMMM'), metrics: metricsOf({ height: 0 }) };
  await node.report(cutOff);
  await sql`update node_heartbeats set received_at = received_at - interval '2 minutes'`.execute(db);
  await sql`update health_validations set ended_at = ended_at - interval '2 minutes' where id = ${checks[0].id}`.execute(
    db,
  );
  for (const [index, { rollout_id, rollout_node_id }] of checks.entries()) {
    const times = index ? { started_at: NOW } : { ended_at: new Date(Date.now() - 120_000) };
    await db.updateTable('rollouts').set({ chain_profile_id: 'later' }).where('id', '=', rollout_id).execute();
    await db
      .updateTable('rollout_nodes')
      .set({ attempt_count: 1, ...times })
      .where('id', '=', rollout_node_id)
      .execute();
  }
  await node.report(cutOff);
  await node.watch();
  expect(await node.incidents()).toMatchObject([{ summary: expect.stringContaining(checks[1].rollout_id) }]);
});

/** The watch of a node that is ahead of a validator which has had no block for a minute. */
async function watchBesideCutOffValidator({ areSentriesUp }) {
  const chain = randomUUID();
  const [node, validator, sentry] = [await aNode({ chain }), await aNode({ chain }), await aNode({ chain })];
  await sentry.set({ node_type: 'sentry', height: 5, last_heartbeat_at: null });
  const { id, rollout_id } = await passedCheck(node);
  const ago = (seconds) => new Date(Date.now() - seconds * 1000);
  await fixture.db
    .updateTable('health_validations')
    .set({ since: ago(100) })
    .where('id', '=', id)
    .execute();
  const running = { chain_profile_id: chain, status: 'running', strategy: 'rolling', ended_at: null };
  await fixture.db.updateTable('rollouts').set(running).where('id', '=', rollout_id).execute();
  const ahead = { metrics: metricsOf({ height: 50 }) };
  for (const seconds of [90, 65, 40, 15]) {
    for (const one of areSentriesUp ? [node, sentry] : [node]) await one.report(ahead);
    await sql`update node_heartbeats set received_at = ${ago(seconds)}
      where received_at > ${ago(10)} and node_id in (${node.nodeId}, ${sentry.nodeId})`.execute(fixture.db);
  }
  await validator.report(signs('SSSS'));
  await validator.report(signs('SSSSMMMMMMMM'));
  await validator.set({ height_grew_at: ago(60), signed_at: ago(60) });
  await node.report(ahead);
  await node.watch();
  return { node, validator, rollout_id };
}

it('a validator whose sentries are all away holds the rollout, and no other node is blamed for it', async () => {
  const { node, rollout_id } = await watchBesideCutOffValidator({ areSentriesUp: false });
  expect(await node.incidents()).toEqual([]);
  expect((await loadHealthHolds(fixture.db, rollout_id)).troubled).toMatchObject([{ regressedAt: null }]);
});

it('the incident of a node that is blamed for a cut-off validator ends once that validator is well', async () => {
  const { node, validator } = await watchBesideCutOffValidator({ areSentriesUp: true });
  expect(await node.incidents(40)).toMatchObject([{ category: 'upgrade_regressed', severity: 'warning' }]);
  await validator.report({ ...signs('S'.repeat(120)), metrics: metricsOf({ height: 50 }) });
  expect(await node.incidents(40)).toEqual([]);
});

it('that incident stays open for a sentry, which may still refuse the validator', async () => {
  const { node, validator } = await watchBesideCutOffValidator({ areSentriesUp: true });
  await node.set({ node_type: 'sentry' });
  await validator.report({ ...signs('S'.repeat(120)), metrics: metricsOf({ height: 50 }) });
  expect(await node.incidents(40)).toMatchObject([{ category: 'upgrade_regressed' }]);
});
