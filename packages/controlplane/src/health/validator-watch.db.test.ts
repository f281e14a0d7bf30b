import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { judgeSync } from '@hoodcloud/domain/node/rotation';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { resolveIncident } from '../incidents/incident-service.ts';
import { findNode } from '../nodes/node-read-model.ts';
import { acceptKeyLoss } from '../nodes/node-readings.ts';
import { loadSyncFacts } from '../nodes/node-rotations.ts';
import { listNodeUpgrades } from '../nodes/node-upgrades.ts';
import { loadHealthHolds } from '../rollouts/snapshot/load-health-holds.ts';
import { chainHealth, HealthFixture, NEW } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { componentIncidents } from './component-incidents.ts';
import { heartbeatEvaluator } from './heartbeat-evaluator.ts';
import { storeHeartbeats } from './heartbeat-ingest.ts';
import { missedTurns } from './missed-turns.ts';
import { recordBaselines } from './record-baselines.ts';
import { upgradeWatch } from './upgrade-watch.ts';
import { duplicateKeys, validatorIncidents } from './validator-incidents.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const NOW = sql`clock_timestamp()`;
const signs = (turns, more = {}) => ({
  signing: {
    unit: 'block',
    keys: { identity: 'AA', count: 1 },
    standing: 'active',
    turns,
    lastTurn: BigInt(turns.length),
    currentTurn: BigInt(turns.length + 2),
    ...more,
  },
});
const metricsOf = (values = {}) =>
  Object.entries({ height: 5, catching_up: 0, ...values }).map(([name, value]) => ({ name, value }));

async function aNode({ chain = randomUUID(), health = {} } = {}) {
  const { db, services } = fixture;
  const evaluators = new ChainEvaluators(async () => chainHealth(health), services.log);
  const node = await fixture.node({ state: 'healthy', node_type: 'full', chain_profile_id: chain });
  const evaluator = heartbeatEvaluator(services, evaluators);
  const usual = {
    binaryName: 'cometbft',
    runtimeType: RuntimeType.SYSTEMD,
    active: true,
    mainPid: 7,
    runningChecksum: NEW,
    installedChecksum: NEW,
    metrics: metricsOf(),
  };
  return {
    ...node,
    /** Sends the heartbeat twice, because one changes no state. */
    async report(...reports) {
      const components = reports.map((one) => create(ComponentReportSchema, { ...usual, ...one }));
      for (const _ of [1, 2]) {
        await storeHeartbeats(db, evaluators, [{ ...node, clockSkewMs: 0, components }]);
        await evaluator.run(new Date());
      }
      return findNode(db, node.nodeId);
    },
    /** Its open incidents after its present state has lasted for so many seconds. */
    async incidents(seconds = 20) {
      for (const loop of [validatorIncidents, duplicateKeys, componentIncidents].map((make) => make(services))) {
        for (const ago of [seconds, 0]) await loop.run(new Date(Date.now() - ago * 1000));
      }
      return db
        .selectFrom('incidents')
        .selectAll()
        .where('node_id', '=', node.nodeId)
        .where('status', '=', 'open')
        .execute();
    },
    set: (values) => db.updateTable('nodes').set(values).where('id', '=', node.nodeId).execute(),
    watch: (inMs = 0) => upgradeWatch(services, evaluators).run(new Date(Date.now() + inMs)),
  };
}

it('a validator that stops signing is degraded and has a critical incident until it signs again', async () => {
  const node = await aNode();
  expect(await node.report(signs('SSSMMMM'))).toMatchObject({ state: 'healthy', signing: { status: 'signing' } });
  expect(await node.report(signs('SSSMMMMM', { missableBlocks: 45n }))).toMatchObject({
    state: 'degraded',
    signing: { summary: 'Not signing: it missed the last 5 blocks.' },
  });
  expect(await node.incidents(1)).toEqual([]);
  expect(await node.incidents()).toMatchObject([
    {
      category: 'validator_not_signing',
      severity: 'critical',
      summary: expect.stringContaining('45 blocks from being jailed'),
    },
  ]);
  await node.report(signs('SSSMMMMMS'));
  expect(await node.incidents()).toEqual([]);
});

it.each([
  ['is jailed', signs('SS--', { standing: 'jailed' }), 'jailed', ['validator_jailed']],
  ['loses its stake', signs('SS--', { standing: 'inactive' }), 'inactive', []],
  [
    'is stopped',
    { ...signs('SS', { standing: '', keys: undefined }), active: false },
    'not_signing',
    ['validator_not_signing'],
  ],
  ['is no longer reported', {}, 'unknown', ['validator_not_signing']],
  ['has only old signatures', signs('SS', { currentTurn: 90n }), 'unknown', ['validator_not_signing']],
])('a validator that %s', async (_, report, status, categories) => {
  const node = await aNode();
  await node.report(signs('SS'));
  expect((await node.report(report)).signing.status).toBe(status);
  expect((await node.incidents(130)).map(({ category }) => category)).toEqual(categories);
});

it('a validator that loses some keys has an incident until they return or the loss is accepted', async () => {
  const node = await aNode();
  const withKeys = (count) => signs('SS', { unit: 'epoch', keys: { identity: `K${count}`, count } });
  await node.report(withKeys(4));
  await node.report(withKeys(2));
  expect(await node.incidents(20)).toEqual([]);
  expect(await node.incidents(130)).toMatchObject([
    { category: 'validator_not_signing', summary: expect.stringContaining('has lost 2 of its 4 keys.') },
  ]);
  await node.report(withKeys(4));
  expect(await node.incidents(130)).toEqual([]);

  await node.report(withKeys(3));
  const [{ id }] = await node.incidents(130);
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await node.incidents(130)).toEqual([]);
  expect((await node.report(withKeys(3))).signing.summary).toBe('Signing.');
  await node.report(withKeys(1));
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('2 of its 3 keys') }]);
});

it('accepting a loss of keys does not accept a further one that has been stored since', async () => {
  const node = await aNode();
  for (const count of [4, 3, 2])
    await node.report(signs('SS', { unit: 'epoch', keys: { identity: `K${count}`, count } }));
  await acceptKeyLoss(fixture.db, node.nodeId, 3);
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('2 of its 4 keys') }]);
});

it('a validator whose host is gone is not shown as signing', async () => {
  const node = await aNode();
  await node.report(signs('SS'));
  await node.set({ last_heartbeat_at: fixture.zero });
  expect((await findNode(fixture.db, node.nodeId)).signing.status).toBe('unknown');
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('its agent is offline') }]);
});

it('a lost key is an incident, and resolving it says that the validator has moved', async () => {
  const node = await aNode();
  const lost = signs('--', { keys: { identity: 'BB', count: 1 }, standing: 'inactive' });
  await node.report(signs('SS'));
  expect((await node.report(lost)).signing.summary).toBe('Not signing: its key is BB, but it signed as AA.');
  const [{ id }] = await node.incidents();
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await node.incidents()).toEqual([]);
  expect(await node.report(lost)).toMatchObject({ state: 'healthy', signing: null });
});

it.each([
  ['a local validator key', { localKeys: { ids: ['AA'] } }, ['duplicate_key']],
  ['a remote signer', { localKeys: { ids: [] } }, []],
  ["a key that is no validator's", { localKeys: { ids: ['AA'] }, standing: 'inactive' }, []],
])('two nodes that share %s', async (_, shared, categories) => {
  const chain = randomUUID();
  const [one, other] = [await aNode({ chain }), await aNode({ chain })];
  const open = async () => [...(await one.incidents()), ...(await other.incidents())].map(({ category }) => category);
  for (const node of [one, other]) await node.report(signs('SS', shared));
  await one.report(signs('SS', { ...shared, localKeys: undefined }));
  expect(await open()).toEqual(categories);
  await other.report(signs('SS', { localKeys: { ids: ['CC'] } }));
  expect(await open()).toEqual([]);
});

async function failedOver() {
  const chain = randomUUID();
  const [old, standby] = [await aNode({ chain }), await aNode({ chain })];
  const open = async () => [...(await old.incidents()), ...(await standby.incidents())];
  const withKey = signs('SS', { localKeys: { ids: ['AA'] } });
  await old.report(withKey);
  await old.report({ active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) });
  await standby.report(withKey);
  return { old, standby, open, withKey };
}

const STOPPED = { active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) };
const isPaged = async (node) => (await node.incidents()).some(({ category }) => category === 'validator_not_signing');

it('an old validator that is stuck in an upgrade does not hide that its standby has stopped', async () => {
  const { old, standby } = await failedOver();
  await old.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report(STOPPED);
  expect(await isPaged(standby)).toBe(true);
});

it('a validator that is stopped in its health check has an incident, unless a standby has taken over', async () => {
  const { old, standby, withKey } = await failedOver();
  await standby.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report(STOPPED);
  expect([await isPaged(old), await isPaged(standby)], 'at the swap').toEqual([false, false]);
  await fixture.validation(standby.nodeId);
  expect(await isPaged(standby)).toBe(true);
  await old.report(withKey);
  expect([await isPaged(old), await isPaged(standby)]).toEqual([false, false]);
});

it('a second signer pages again, although the incident for the copied key is still open', async () => {
  const { old, open, withKey } = await failedOver();
  const [reminder] = await open();
  await old.report(withKey);
  const [alarm] = await open();
  expect(alarm.id).not.toBe(reminder.id);
  expect(alarm.summary).toContain('More than one of them was just seen running with it');
});

it('pages each time that a node runs with the key while its other node is silent and was not seen to stop', async () => {
  const { old, standby, open, withKey } = await failedOver();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const nameOf = async ({ nodeId }) => (await findNode(fixture.db, nodeId)).name;
  const silence = ({ nodeId }) =>
    sql`update node_components set updated_at = updated_at - interval '1 minute',
               keys_loaded_at = keys_loaded_at - interval '1 minute' where node_id = ${nodeId}`.execute(fixture.db);
  const [reminder] = await duplicates();
  await silence(old);
  expect(await duplicates(), 'it was seen to stop').toMatchObject([{ id: reminder.id }]);

  const seen = new Set([reminder.id]);
  for (const [silent, running] of [
    [standby, old],
    [old, standby],
  ]) {
    await silence(silent);
    await running.report(withKey);
    const [alarm, ...more] = await duplicates();
    expect(alarm.summary).toContain(`${await nameOf(running)} runs with it, and ${await nameOf(silent)} may too`);
    expect([seen.has(alarm.id), more]).toEqual([false, []]);
    seen.add(alarm.id);
  }
});

it("warns against a start of the old validator when its standby's agent goes silent", async () => {
  const { old, standby } = await failedOver();
  const silent = { state: 'down', last_heartbeat_at: new Date(0) };
  const { name } = await fixture.db
    .updateTable('nodes')
    .set(silent)
    .where('id', '=', standby.nodeId)
    .returning('name')
    .executeTakeFirstOrThrow();
  const page = (await old.incidents()).find(({ category }) => category === 'validator_not_signing');
  expect(page.summary).toContain(`${name} has taken over its key and may still be signing`);
});

it('after a failover only the copied key is an incident, which can be accepted while the old node is stopped', async () => {
  const { old, standby, open, withKey } = await failedOver();
  const found = await open();
  expect(found.map(({ category }) => category)).toEqual(['duplicate_key']);
  await resolveIncident(fixture.db, { id: found[0].id, actor: 'key:ann' });
  expect(await open()).toEqual([]);
  for (const node of [old, standby]) await node.report(withKey);
  expect(await open()).toMatchObject([{ category: 'duplicate_key' }]);
});

it("a profile's expression defines signing for other chains", async () => {
  const node = await aNode({ health: { signing_expression: 'metrics.votes > 0' } });
  const status = async (votes) => (await node.report({ metrics: metricsOf({ votes }) })).signing?.status;
  expect([await status(0), await status(1), await status(0), await status(0)]).toEqual([
    undefined,
    'signing',
    'signing',
    'not_signing',
  ]);
});

it('a crash loop is an incident', async () => {
  const node = await aNode();
  for (const restarts of [0, 1, 2, 3]) await node.report({ restarts });
  expect(await node.incidents()).toMatchObject([{ category: 'crash_loop' }]);
});

it('a component without a probe is not shown as healthy', async () => {
  const { components } = await (await aNode()).report({}, { binaryName: 'geth', metrics: [], metricsError: NO_PROBE });
  expect(components).toMatchObject([
    { health: 'ok' },
    { health: 'unknown', health_error: expect.stringContaining('cannot be checked') },
  ]);
});

it('the only node of a chain is neither synced nor signing once it has halted', async () => {
  const node = await aNode();
  await node.report(signs('SS'));
  await node.set({ height_grew_at: fixture.zero });
  expect(await node.report(signs('SS'))).toMatchObject({ display_state: 'stalled', signing: { status: 'unknown' } });
});

it('a validator that is cut off while its chain goes on is not signing, although its last commits were', async () => {
  const chain = randomUUID();
  const [node, other] = [await aNode({ chain }), await aNode({ chain })];
  await node.report(signs('SS'));
  await node.set({ height_grew_at: new Date(Date.now() - 16_000) });
  await other.report({ metrics: metricsOf({ height: 12 }) });
  expect((await node.report(signs('SS'))).signing.summary).toBe(
    'Not signing: it gets no new blocks, and its chain is 7 ahead.',
  );
  expect(await node.incidents()).toMatchObject([{ category: 'validator_not_signing' }]);
});

it('a halt keeps no node out of its pool, but a node that hangs while another advances leaves it', async () => {
  const chain = randomUUID();
  const [node, other] = [await aNode({ chain }), await aNode({ chain })];
  const verdictOn = async (report) => {
    await node.report(report);
    return judgeSync((await loadSyncFacts(fixture.db, [node.nodeId])).get(node.nodeId));
  };
  const hangs = { metrics: [], metricsError: 'status timed out after 15 s' };
  for (const one of [node, other]) await one.report({});
  await node.set({ height_grew_at: fixture.zero });
  expect(await verdictOn({})).toEqual({ reason: '', behind: false });
  expect((await verdictOn(hangs)).behind).toBe(false);
  await other.report({ metrics: metricsOf({ height: 6 }) });
  expect(await verdictOn(hangs)).toEqual({ reason: 'not answering', behind: true });
});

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
