import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { resolveIncident } from '../incidents/incident-service.ts';
import { latestReadings } from '../nodes/node-metrics.ts';
import { findNode } from '../nodes/node-read-model.ts';
import { chainHealth, HealthFixture, NEW, OLD } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { componentIncidents } from './component-incidents.ts';
import { heartbeatEvaluator } from './heartbeat-evaluator.ts';
import { storeHeartbeats } from './heartbeat-ingest.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

/** A node on which a rollout left NEW. Each report is followed by the loops, whose clock moves 11 s each time. */
async function watchedNode() {
  const { db, services } = fixture;
  const evaluators = new ChainEvaluators(async () => chainHealth(), services.log);
  const node = await fixture.node({ state: 'healthy' });
  const state = { node_id: node.nodeId, binary_name: 'cometbft', rolled_out_checksum: NEW };
  await db
    .insertInto('node_config_state')
    .values(state)
    .onConflict((conflict) => conflict.columns(['node_id', 'binary_name']).doUpdateSet(state))
    .execute();
  const [evaluator, watch] = [heartbeatEvaluator(services, evaluators), componentIncidents(services)];
  let ticks = 0;
  const report = async (over = {}) => {
    const metrics = [
      { name: 'height', value: 5 },
      { name: 'catching_up', value: 0 },
    ];
    const running = { active: true, mainPid: 7, runningChecksum: NEW, installedChecksum: NEW, metrics };
    const component = create(ComponentReportSchema, {
      binaryName: 'cometbft',
      runtimeType: RuntimeType.DOCKER,
      ...running,
      ...over,
    });
    await storeHeartbeats(db, evaluators, [{ ...node, clockSkewMs: 0, components: [component] }]);
    await evaluator.run(new Date());
    await watch.run(new Date(Date.now() + 11_000 * ticks++));
    return findNode(db, node.nodeId);
  };
  const incidents = () =>
    db.selectFrom('incidents').selectAll().where('node_id', '=', node.nodeId).orderBy('created_at').execute();
  return { ...node, report, incidents };
}

it('a node that keeps crashing is down although every heartbeat is healthy, until it is started manually', async () => {
  const { report } = await watchedNode();
  for (const restarts of [0, 1, 2]) expect((await report({ restarts })).state).toBe('healthy');
  await report({ restarts: 3 });
  expect(await report({ restarts: 3 })).toMatchObject({ state: 'down', components: [{ crash_looping: true }] });
  expect(await report({ restarts: 0 })).toMatchObject({ state: 'healthy', components: [{ crash_looping: false }] });
});

it('a node that is down in one heartbeat and silent in the next is not healthy', async () => {
  const { report } = await watchedNode();
  await report({ active: false, mainPid: 0, crashed: true });
  expect((await report({ metrics: [], metricsError: 'refused' })).state).not.toBe('healthy');
});

it('a lone node is syncing while it is behind its reference, and stalled once it stays there', async () => {
  const { report, nodeId } = await watchedNode();
  expect((await report({ referenceHeight: 6n })).sync_status).toBe('synced');
  expect((await report({ referenceHeight: 100n })).sync_status).toBe('syncing');
  await fixture.db.updateTable('nodes').set({ height_grew_at: fixture.zero }).where('id', '=', nodeId).execute();
  expect((await report({ referenceHeight: 6n })).sync_status).toBe('synced');
  expect((await report({ referenceHeight: 7n })).sync_status).toBe('stalled');
});

it('names the rule that a degraded node fails, until it holds again', async () => {
  const { report } = await watchedNode();
  const unmet = async (over = {}) => (await latestReadings(fixture.db, await report(over))).unmet_rules;
  expect(await unmet({ metrics: [{ name: 'height', value: 0 }] })).toEqual(['metrics.height > 0, where height is 0']);
  expect(await unmet()).toEqual([]);
});

it('shows why a reading is unknown', async () => {
  const { report } = await watchedNode();
  const { components } = await report({ metrics: [], metricsError: 'http://u:p@h/metrics timed out after 10 s' });
  expect(components[0].health_error).toBe('http://***@h/metrics timed out after 10 s');
  expect((await report()).components[0].health_error).toBeNull();
});

it('a second instance is a critical incident at once, until it is gone', async () => {
  const { report, incidents } = await watchedNode();
  await report({ otherInstances: ['node-2'] });
  await report({ otherInstances: ['node-2'] });
  expect(await incidents()).toMatchObject([{ category: 'duplicate_instance', severity: 'critical', status: 'open' }]);
  await report();
  expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
});

it.each([
  ['other_version', { runningChecksum: OLD, installedChecksum: OLD }],
  ['file_differs', { installedChecksum: OLD }],
])('drift that lasts (%s) is shown and is one incident, until it is gone', async (drift, over) => {
  const { report, incidents } = await watchedNode();
  expect((await report(over)).components[0].drift).toBe(drift);
  expect(await incidents()).toEqual([]);
  await report(over);
  await report(over);
  expect(await incidents()).toMatchObject([{ category: 'version_drift', status: 'open' }]);
  expect((await report()).components[0].drift).toBeNull();
  expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
});

it('drift that a person has resolved is not reported again', async () => {
  const { report, incidents } = await watchedNode();
  const back = { runningChecksum: OLD, installedChecksum: OLD };
  await report(back);
  await report(back);
  await resolveIncident(fixture.db, { id: (await incidents())[0].id, actor: 'key:ann' });
  await report(back);
  expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
});
