import { randomUUID } from 'node:crypto';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { chainHealth, HealthFixture } from '../testing/health/health-fixture.ts';
import { reportingNode, signs } from '../testing/health/reporting-node.ts';
import { healthFeature } from './health-feature.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const DOWN = { active: false, mainPid: 0, metrics: [], metricsError: 'connection refused' };
const AWAY = { ...DOWN, metricsError: `${UNREADABLE}Docker is away` };

async function aNode(report = {}) {
  const chain = randomUUID();
  const node = await reportingNode(fixture, { chain });
  await node.report(report);
  return { ...node, chain };
}

async function aNodeInAnUpgrade(report = {}) {
  const node = await aNode(report);
  const owner = await insertRollout(fixture.db, { chain_profile_id: node.chain });
  await node.set({ state: 'maintenance', maintenance_owner: owner });
  return node;
}

/** One leader sees each report at its second. @returns all incidents that the node has had */
async function after(node, reports) {
  const { db, services } = fixture;
  const { reconcilers } = healthFeature(services, async () => chainHealth());
  const began = Date.now() - reports.at(-1)[0] * 1000;
  for (const [second, report] of reports) {
    await node.report(report);
    for (const loop of reconcilers.filter(({ name }) => name.endsWith('-incidents')))
      await loop.run(new Date(began + second * 1000));
  }
  return db.selectFrom('incidents').selectAll().where('node_id', '=', node.nodeId).execute();
}

/** Its runtime answers every other time, until this second. */
const flickering = (until, answer = DOWN) =>
  Array.from({ length: until / 10 + 1 }, (_, index) => [index * 10, index % 2 === 0 ? AWAY : answer]);

it.each([{}, signs('SS')])('an upgrade that waits for its runtime is a page (%#)', async (report) => {
  const node = await aNodeInAnUpgrade(report);
  await node.report(AWAY);
  expect(await node.incidents(45)).toEqual([]);
  expect(await node.incidents(60)).toMatchObject([
    { category: 'node_unhealthy', severity: 'critical', summary: expect.stringContaining('continues by itself') },
  ]);
  await node.report(report);
  expect(await node.incidents(0)).toEqual([]);
});

it('so is an armed node whose runtime is away at its fork, but not before', async () => {
  const { db } = fixture;
  const node = await aNode();
  const fork = { status: 'running', start_at_height: 500, activation: 'height', stage: true };
  const rollout = await insertRollout(db, { ...fork, chain_profile_id: node.chain });
  await insertRolloutNode(db, rollout, node.nodeId, { stage_state: 'armed' });
  await node.report(AWAY);
  expect(await node.incidents(60)).toEqual([]);
  await db.updateTable('chain_heights').set({ best_height: 500 }).where('chain_profile_id', '=', node.chain).execute();
  expect(await node.incidents(60)).toMatchObject([{ category: 'node_unhealthy', severity: 'critical' }]);
});

it('a runtime that answers now and then in an upgrade is one page', async () => {
  expect(await after(await aNodeInAnUpgrade(), flickering(110))).toMatchObject([
    { severity: 'critical', status: 'open' },
  ]);
});

it('outside an upgrade it is one warning, also for a service that is stuck in its start', async () => {
  const reports = flickering(320, { ...DOWN, inTransition: true });
  expect(await after(await aNode(), reports)).toMatchObject([{ severity: 'warning', status: 'open' }]);
});

it.each([
  ['a validator that is down', signs('SS'), DOWN],
  ['a node that has crashed', {}, { ...DOWN, crashed: true }],
])('it does not hide %s', async (_, before, answer) => {
  const incidents = await after(await aNode(before), flickering(110, answer));
  expect(incidents).toMatchObject([{ severity: 'critical', status: 'open' }]);
});

it.each([
  ['crash_loop', { ...DOWN, crashed: true }],
  ['duplicate_instance', { otherInstances: ['pid 7'] }],
])('a runtime that stays away does not resolve %s, but its good news does', async (category, problem) => {
  const node = await aNode();
  const statuses = async (reports) =>
    (await after(node, reports)).filter((one) => one.category === category).map(({ status }) => status);
  const reports = Object.entries({ 0: problem, 60: problem, 70: AWAY, 120: AWAY });
  expect(await statuses(reports.map(([second, report]) => [Number(second), report]))).toEqual(['open']);
  expect(await statuses([[0, AWAY]])).toEqual(['open']);
  expect(await statuses([[0, {}]])).toEqual(['resolved']);
});

it('asks for no second restart of a runtime that is back', async () => {
  const incidents = await after(await aNodeInAnUpgrade(), [...flickering(60), [70, DOWN], [110, DOWN]]);
  expect(incidents).toMatchObject([{ status: 'open', summary: expect.stringContaining('leave it alone') }]);
});

it('that page ends when the runtime has answered for half a minute', async () => {
  const reports = [...flickering(60), [70, {}], [90, {}]];
  expect(await after(await aNodeInAnUpgrade(), reports)).toMatchObject([{ status: 'resolved' }]);
});

it.each([
  ['is back within the minute', { 0: AWAY, 50: AWAY, 60: DOWN, 70: DOWN }],
  ['is away briefly, twice in a long stop', { 0: AWAY, 10: DOWN, 40: DOWN, 70: AWAY }],
])('a runtime that %s pages nobody', async (_, bySecond) => {
  const reports = Object.entries(bySecond).map(([second, report]) => [Number(second), report]);
  expect(await after(await aNodeInAnUpgrade(), reports)).toEqual([]);
});
