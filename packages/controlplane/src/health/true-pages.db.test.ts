import { randomUUID } from 'node:crypto';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { resolveIncident } from '../incidents/incident-service.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { wants } from '../notifications/channel-filter.ts';
import { chainHealth, HealthFixture, NEW, OLD } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { conditionIncidents } from './condition-incidents.ts';
import { loadPeerHeights } from './load-witnesses.ts';

let fixture: HealthFixture;
let chain: string;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
beforeEach(async () => {
  chain = randomUUID();
  await fixture.db.updateTable('nodes').set({ state: 'terminated', maintenance_owner: null }).execute();
  await fixture.db.updateTable('incidents').set({ status: 'resolved' }).execute();
});
afterAll(() => fixture.dispose());

const STOPPED = { active: false, mainPid: 0, metrics: [], metricsError: 'connection refused' };
const at = (height) => ({ metrics: metricsOf({ height }) });
const validator = (identity, turns = 'SS') => signs(turns, { keys: { identity, count: 1 } });

async function aNode(report = {}, hostname = randomUUID()) {
  const node = await reportingNode(fixture, { chain });
  await fixture.db.updateTable('agent_sessions').set({ hostname }).where('node_id', '=', node.nodeId).execute();
  return { ...node, name: (await node.report(report)).name };
}

/** Of the whole fleet, once its present state has lasted for so many seconds. */
async function pages(node, seconds) {
  await node.incidents(seconds);
  return fixture.db.selectFrom('incidents').selectAll().where('status', '=', 'open').execute();
}

const setChain = (values) =>
  fixture.db.updateTable('chain_heights').set(values).where('chain_profile_id', '=', chain).execute();
const silence = (node) => node.set({ last_heartbeat_at: fixture.zero });

it('a dead host is one page that names its nodes, until the last of them is back', async () => {
  const nodes = [await aNode({}, 'rpc-host'), await aNode({}, 'rpc-host')];
  for (const node of nodes) await silence(node);
  expect(await pages(nodes[0], 10)).toEqual([]);
  const open = await pages(nodes[0], 60);
  expect(open).toMatchObject([{ category: 'host_offline', severity: 'critical', chain_profile_id: chain }]);
  for (const { name } of nodes) expect(open[0].summary).toContain(name);
  await nodes[0].set({ last_heartbeat_at: new Date() });
  expect(await pages(nodes[0], 60)).toMatchObject([{ id: open[0].id }]);
  await nodes[1].set({ last_heartbeat_at: new Date() });
  expect(await pages(nodes[0], 0)).toEqual([]);
});

it('a dead host with validators is one page, ten seconds after it counts as offline', async () => {
  const nodes = [await aNode(validator('AA'), 'v'), await aNode(validator('BB'), 'v'), await aNode({}, 'v')];
  for (const node of nodes) await silence(node);
  const open = await pages(nodes[0], 10);
  expect(open).toMatchObject([{ category: 'validator_not_signing' }]);
  for (const { name } of nodes) expect(open[0].summary).toContain(name);
  expect(await pages(nodes[0], 600)).toHaveLength(1);
});

it.each([{}, validator('AA')])(
  'the one page for a dead host reaches the pager of each of its chains (%#)',
  async (report) => {
    const [first, one] = [chain, await aNode(report, 'shared')];
    chain = randomUUID();
    const other = await aNode(report, 'shared');
    for (const node of [one, other]) await silence(node);
    const [{ id }, ...more] = await pages(one, 60);
    expect(more).toEqual([]);
    for (const node of [one, other]) await node.set({ last_heartbeat_at: new Date() });
    await pages(one, 0);
    const events = await fixture.db.selectFrom('events').selectAll().where('subject_id', '=', id).execute();
    const heardBy = (name) =>
      events.filter((event) => wants({ type: 'pagerduty', min_severity: 'critical', chains: [name] }, event));
    expect([first, chain, 'another'].map((name) => heardBy(name).length)).toEqual([2, 2, 0]);
  },
);

it('an older incident of one validator does not hide the death of its host', async () => {
  const [old, other] = [await aNode(validator('AA'), 'w'), await aNode(validator('BB'), 'w')];
  await old.report(validator('AA', 'SSMMMMM'));
  expect(await pages(old, 20)).toHaveLength(1);
  for (const node of [old, other]) await silence(node);
  expect(await other.incidents(20)).toMatchObject([{ category: 'validator_not_signing' }]);
});

it('the page for an earlier outage of a host does not hide its next one', async () => {
  const [first, rpc] = [await aNode(validator('AA'), 'twice'), await aNode({}, 'twice')];
  for (const node of [first, rpc]) await silence(node);
  const [{ id }] = await pages(first, 60);
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await pages(first, 60)).toEqual([]);
  await fixture.db
    .updateTable('incidents')
    .set({ created_at: fixture.at(-60) })
    .where('id', '=', id)
    .execute();
  expect(await pages(first, 60)).toMatchObject([{ category: 'host_offline' }]);
});

it('many hosts that fall silent together are one page', async () => {
  const nodes = [];
  for (let count = 0; count < 6; count += 1) nodes.push(await aNode());
  for (const node of nodes) await silence(node);
  expect(await pages(nodes[0], 60)).toMatchObject([{ summary: expect.stringContaining('6 hosts') }]);
});

it('a halted chain is one page, whatever its nodes are, until it has a new block', async () => {
  const reports = [validator('AA'), validator('BB'), {}];
  const nodes = [];
  for (const report of reports) nodes.push(await aNode(report));
  await setChain({ grew_at: fixture.zero });
  for (const [index, node] of nodes.entries()) {
    await node.set({ height_grew_at: fixture.zero });
    await node.report(reports[index]);
  }
  expect(await pages(nodes[0], 600)).toMatchObject([{ category: 'chain_halted', severity: 'critical' }]);
  for (const [index, node] of nodes.entries()) await node.report({ ...reports[index], ...at(6) });
  expect(await pages(nodes[0], 0)).toEqual([]);
});

it('a node that was down gets the longest pause of its chain to see a block, before that counts as halted', async () => {
  const node = await aNode();
  const { services } = fixture;
  const loop = conditionIncidents(services, new ChainEvaluators(async () => chainHealth(), services.log));
  const start = Date.now() - 60_000;
  const openedAt = (seconds) => loop.run(new Date(start + seconds * 1000));
  await setChain({ grew_at: fixture.zero });
  await node.report(STOPPED);
  await openedAt(0);
  await node.report({});
  expect([await openedAt(5), await openedAt(30), await openedAt(45)]).toEqual([0, 0, 1]);
});

it('the halt for a planned fork pages only if it lasts', async () => {
  const node = await aNode();
  await insertRollout(fixture.db, {
    chain_profile_id: chain,
    status: 'running',
    start_at_height: 6,
    created_at: fixture.at(-9),
  });
  await setChain({ grew_at: fixture.zero });
  await node.set({ height_grew_at: fixture.zero });
  await node.report({});
  expect(await pages(node, 300)).toEqual([]);
  expect(await pages(node, 700)).toMatchObject([{ category: 'chain_halted' }]);
});

it('a node that somebody has stopped pages nobody, and does not make its chain halted', async () => {
  const node = await aNode();
  await setChain({ grew_at: fixture.zero });
  await node.report(STOPPED);
  expect(await pages(node, 120)).toEqual([]);
  expect(await pages(node, 600)).toMatchObject([{ category: 'node_unhealthy', severity: 'warning' }]);
});

it.each([
  ['crashes', { ...STOPPED, crashed: true }, 'crash_loop', 'has crashed'],
  ['hangs', { metrics: [], metricsError: 'status timed out' }, 'node_unhealthy', 'status timed out'],
  ['calls itself synced far behind the others', at(50), 'node_unhealthy', '50 blocks behind'],
  ['misses two blocks in five', { ...signs('MMSSS'.repeat(10)), ...at(100) }, 'node_unhealthy', 'of its last'],
])('a node that %s is one page, which names the rollout before it', async (_, report, category, text) => {
  const [node] = [await aNode(), await aNode(at(100)), await aNode(at(100))];
  await setChain({ block_interval_ms: 1_000 });
  const rollout = await insertRollout(fixture.db, { chain_profile_id: chain, status: 'completed' });
  await insertRolloutNode(fixture.db, rollout, node.nodeId, {
    status: 'succeeded',
    attempt_count: 1,
    ended_at: new Date(),
  });
  expect((await node.report(report)).state).not.toBe('healthy');
  const open = await pages(node, 100);
  expect(open).toMatchObject([{ category, severity: 'critical', summary: expect.stringContaining(text) }]);
  expect(open[0].summary).toContain(rollout);
  await node.report({ ...(report.signing && signs('S'.repeat(50))), ...at(100) });
  expect(await pages(node, 0)).toEqual([]);
});

it('a validator whose outages are each too short for a page gets one for their number', async () => {
  const node = await aNode(signs('S'));
  const loop = conditionIncidents(
    fixture.services,
    new ChainEvaluators(async () => chainHealth(), fixture.services.log),
  );
  const rounds = 'SSSSSSMMMMM'.repeat(4);
  for (const [ago, turns] of [
    [45, `${rounds}SS`],
    [30, rounds],
    [25, `${rounds}SS`],
    [5, rounds],
    [0, `${rounds}SS`],
  ]) {
    await node.report(signs(`${'S'.repeat(20)}${turns}`.replace('MMMMM', 'MMMSS')));
    await loop.run(new Date(Date.now() - ago * 1000));
  }
  const open = await fixture.db.selectFrom('incidents').selectAll().where('status', '=', 'open').execute();
  expect(open).toMatchObject([{ category: 'node_unhealthy', summary: expect.stringContaining('of its last') }]);
});

it('a validator that has stopped missing blocks, as after an undo, pages only if it misses another', async () => {
  const recovered = `${'MMSSS'.repeat(10)}SSS`;
  const node = await aNode(signs(recovered));
  expect(await pages(node, 60)).toEqual([]);
  await node.report(signs(`${recovered}MS`));
  expect(await pages(node, 60)).toMatchObject([{ category: 'node_unhealthy' }]);
  await node.report(signs(`${recovered}MSSSSSSS`));
  expect(await pages(node, 60)).toMatchObject([{ category: 'node_unhealthy' }]);
});

it.each([
  ['signs its first block', 'SMMMMMMS', []],
  ['misses that block too', 'SMMMMMMM', [{ category: 'validator_not_signing' }]],
])('a validator that has caught up after a restart, and then %s', async (_, turns, expected) => {
  const node = await aNode(signs('S'));
  await node.report(signs('S', { currentTurn: undefined }));
  for (const missed of ['SMMMMM', 'SMMMMMM']) {
    await node.report(signs(missed));
    expect(await pages(node, 20)).toEqual([]);
  }
  await node.report(signs(turns));
  expect(await pages(node, 20)).toMatchObject(expected);
});

it('a validator that gets no turn after it has caught up still pages', async () => {
  const node = await aNode(signs('S'));
  for (const report of [signs('S', { currentTurn: undefined }), signs('SMMMMM')]) await node.report(report);
  expect(await pages(node, 130)).toMatchObject([{ category: 'validator_not_signing' }]);
});

it('a page names the upgrade of the node itself, although that rollout has gone on to a sentry', async () => {
  const [node, sentry] = [await aNode(signs('S')), await aNode()];
  await sentry.set({ node_type: 'sentry' });
  const rollout = await insertRollout(fixture.db, { chain_profile_id: chain });
  const done = { status: 'succeeded', attempt_count: 1 };
  await insertRolloutNode(fixture.db, rollout, node.nodeId, { ...done, ended_at: new Date(Date.now() - 60_000) });
  await insertRolloutNode(fixture.db, rollout, sentry.nodeId, { ...done, ended_at: new Date() });
  await node.report(signs('SSMMMMM'));
  expect(await pages(node, 20)).toMatchObject([{ summary: expect.stringContaining(`reached ${node.name}.`) }]);
});

it.each([{ status: 'rolled_back' }, { status: 'failed', upgrade_phase: 'ROLLED_BACK' }])(
  'a page says that the release which it names is gone from a node that is $status',
  async (end) => {
    const node = await aNode(signs('S'));
    const rollout = await insertRollout(fixture.db, { chain_profile_id: chain });
    await insertRolloutNode(fixture.db, rollout, node.nodeId, { ...end, attempt_count: 1, ended_at: new Date() });
    await node.report(signs('SSMMMMM'));
    const [{ summary }] = await pages(node, 20);
    expect(summary).toContain(`reached ${node.name} and was rolled back there.`);
  },
);

it('a node is not healthy right after a second crash, but pages nobody yet', async () => {
  const node = await aNode();
  expect((await node.report({ restarts: 1 })).state).toBe('healthy');
  expect((await node.report({ restarts: 2 })).state).toBe('degraded');
  expect(await node.incidents(40)).toEqual([]);
});

it('a page does not name a rollout that began after the trouble', async () => {
  const node = await aNode(STOPPED);
  const rollout = await insertRollout(fixture.db, {
    chain_profile_id: chain,
    status: 'running',
    started_at: new Date(),
  });
  await insertRolloutNode(fixture.db, rollout, (await aNode()).nodeId, { status: 'succeeded', attempt_count: 1 });
  expect(await node.incidents(600)).toMatchObject([{ summary: expect.not.stringContaining(rollout) }]);
});

it('silence does not end the incident of a node, and resolving it accepts only this outage', async () => {
  const node = await aNode();
  const hangs = { metrics: [], metricsError: 'status timed out' };
  await node.report(hangs);
  const [{ id }] = await pages(node, 100);
  await silence(node);
  expect(await pages(node, 0)).toMatchObject([{ id }]);
  await node.report(hangs);
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await pages(node, 100)).toEqual([]);
  await node.report(at(6));
  await node.report(hangs);
  expect(await pages(node, 100)).toHaveLength(1);
});

it('an active validator that was never seen signing is not excused for ever', async () => {
  const node = await aNode(signs(''));
  expect(await pages(node, 600)).toEqual([]);
  expect(await pages(node, 3_600)).toMatchObject([{ category: 'validator_not_signing' }]);
});

it.each([
  ['upgrade_failed', OLD, true, 0],
  ['upgrade_failed', OLD, false, 1],
  ['upgrade_rollback_failed', NEW, true, 0],
  ['upgrade_rollback_failed', OLD, true, 1],
])(
  '%s ends with the recovery of its node only if that is what it asked for (%#)',
  async (category, previous, was_unwell, left) => {
    const node = await aNode();
    const rolloutId = await insertRollout(fixture.db, { chain_profile_id: chain, status: 'failed' });
    await insertRolloutNode(fixture.db, rolloutId, node.nodeId, {
      status: 'failed',
      previous_installed_checksum: previous,
    });
    await node.report({ ...STOPPED, crashed: true });
    const incident = {
      category,
      severity: 'critical',
      nodeId: node.nodeId,
      rolloutId,
      dedupeKey: rolloutId,
      summary: 's',
    };
    await openIncident(fixture.db, { ...incident, reason: reason('node_down'), actor: 'a', details: { was_unwell } });
    expect(await pages(node, 40)).toHaveLength(1);
    await node.report({});
    expect(await pages(node, 5)).toHaveLength(1);
    expect(await pages(node, 40)).toHaveLength(left);
  },
);

it.each([
  ['have no peers', 0, 60, ['validator_not_signing']],
  ['have no peers, and it is too far ahead to be on their chain', 0, 9000, []],
  ['have peers', 2, 60, []],
])(
  'one sentry goes on, two nodes do not answer, and a validator and its standby %s',
  async (_, peers, height, categories) => {
    const options = { chain, health: { healthy_expression: 'metrics.peers > 0' } };
    const [validator, standby, sentry, stopped, hung] = await Promise.all(
      [1, 2, 3, 4, 5].map(() => reportingNode(fixture, options)),
    );
    const stuck = { metrics: metricsOf({ peers }) };
    await validator.report({ ...signs('SS'), ...stuck });
    for (const node of [standby, stopped, hung]) await node.report(stuck);
    await stopped.report(STOPPED);
    await hung.report({ metrics: [], metricsError: 'timed out' });
    for (const node of [validator, standby, stopped, hung])
      await node.set({ height_grew_at: new Date(Date.now() - 100_000) });
    await setChain({ block_interval_ms: 2000 });
    await sentry.report({ metrics: metricsOf({ peers: 9, height }) });
    await validator.report({ ...signs('SS'), ...stuck });
    expect((await validator.incidents()).map(({ category }) => category)).toEqual(categories);
    const clock = { now: Date.now(), maxBlockIntervalMs: 20_000 };
    const check = { rolloutId: randomUUID(), chainProfileId: chain, blockIntervalMs: 2000 };
    expect((await loadPeerHeights(fixture.db, check, clock)).bestHeight).toBe(categories.length > 0 ? height : 5);
  },
);

it.each([
  ['have halted there', 6n, 60],
  ['halted long ago', 2n, 5],
])('one node goes on, a validator stands still, and its sentries %s', async (_, haltHeight, believed) => {
  const [signer, rpc, ...sentries] = await Promise.all([1, 2, 3, 4].map(() => aNode()));
  for (const sentry of sentries) {
    await sentry.set({ node_type: 'sentry' });
    await sentry.report({ haltNotice: { height: haltHeight } });
  }
  for (const node of [signer, ...sentries]) await node.set({ height_grew_at: new Date(Date.now() - 100_000) });
  await setChain({ block_interval_ms: 2000 });
  await rpc.report(at(60));
  const stored = fixture.db.selectFrom('chain_heights').select('best_height').where('chain_profile_id', '=', chain);
  expect(await stored.execute()).toEqual([{ best_height: believed }]);
});

it('the page of a silent validator stays open if it returns with signatures from far behind', async () => {
  const [node] = [await aNode(validator('AA')), await aNode(at(100)), await aNode(at(100))];
  await setChain({ block_interval_ms: 2_000 });
  await silence(node);
  const [{ id }] = await node.incidents();
  await node.report({ ...validator('AA', 'SSSS'), ...at(80) });
  expect(await node.incidents(0)).toMatchObject([{ id }]);
});

it('a standby that is cut off together with its validator pages only if it stays behind alone', async () => {
  const [signer, standby] = [await aNode(validator('AA')), await aNode()];
  for (const node of [signer, standby]) await node.set({ height_grew_at: fixture.zero });
  for (const _ of [1, 2, 3]) await aNode(at(100));
  await signer.report(validator('AA'));
  await standby.report({});
  const paged = async () => (await pages(signer, 60)).filter(({ severity }) => severity === 'critical');
  expect(await paged()).toMatchObject([{ node_id: signer.nodeId }]);
  await signer.report({ ...validator('AA', 'SSSS'), ...at(100) });
  expect(await paged()).toMatchObject([{ node_id: standby.nodeId }]);
});

it.each([
  ['is silent', { last_heartbeat_at: new Date(0) }, 40],
  ['is down', { application_health: 'critical' }, 40],
  ['works and stands still too', {}, 5],
])(
  'the height with two stuck nodes that still list a peer and one that goes on, if the sentry %s',
  async (_, row, height) => {
    const [sentry, ...behind] = [await aNode(), await aNode(), await aNode()];
    await aNode(at(40));
    const now = Date.now();
    for (const node of [sentry, ...behind]) await node.set({ height_grew_at: new Date(now - 40_000) });
    await sentry.set({ node_type: 'sentry', ...row });
    const checked = { rolloutId: randomUUID(), chainProfileId: chain, blockIntervalMs: 1_000 };
    expect(await loadPeerHeights(fixture.db, checked, { now, maxBlockIntervalMs: 60_000 })).toMatchObject({
      bestHeight: height,
    });
  },
);
