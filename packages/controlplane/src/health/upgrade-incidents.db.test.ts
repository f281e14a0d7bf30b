import { reason } from '@hoodcloud/domain/reasons/reasons';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { openIncident } from '../incidents/open-incident.ts';
import { chainHealth, HealthFixture } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { healthValidation } from './health-validation.ts';
import { upgradeIncidents } from './upgrade-incidents.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
beforeEach(() => fixture.db.deleteFrom('health_validations').execute());
afterAll(() => fixture.dispose());

it.each([
  ['resolved', 'ROLLED_BACK', 'application_unknown'],
  ['open', 'FAILED_ROLLBACK', 'application_unknown'],
  ['open', 'ROLLED_BACK', 'keys_added'],
  ['open', 'ROLLED_BACK', 'keys_changed'],
] as const)('upgrade_stalled is %s after %s for %s', async (status, upgrade_phase, code) => {
  const { db, services } = fixture;
  const node = await fixture.node({ state: 'healthy' });
  const id = await fixture.validation(node.nodeId);
  const evaluators = new ChainEvaluators(() => Promise.resolve(chainHealth()), services.log);
  await healthValidation(services, evaluators).run(fixture.at(61));
  const reasons = JSON.stringify([{ code, params: {} }]);
  await db.updateTable('health_validations').set({ reasons }).where('id', '=', id).execute();
  await db
    .updateTable('rollout_nodes')
    .set({ status: 'failed', upgrade_phase })
    .where('node_id', '=', node.nodeId)
    .execute();
  await upgradeIncidents(services).run(fixture.at(62));
  expect(await db.selectFrom('incidents').select('status').where('node_id', '=', node.nodeId).execute()).toEqual([
    { status },
  ]);
});

it('a stalled check that is canceled leaves one incident, which no longer says that the check continues', async () => {
  const { db, services } = fixture;
  const node = await fixture.node({ state: 'healthy' });
  const { rollout_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const fork = { activation: 'plan', stage: true, start_at_height: 10, strategy: 'all_at_once' };
  await db
    .updateTable('rollouts')
    .set({ ...fork, status: 'running' })
    .where('id', '=', rollout_id)
    .execute();
  await fixture.beats(node, 5, 60, (at) => ({ judged: { application_health: 'critical', height: at } }));
  const checks = healthValidation(services, new ChainEvaluators(async () => chainHealth(), services.log));
  const incidents = () => db.selectFrom('incidents').selectAll().where('node_id', '=', node.nodeId).execute();
  await checks.run(fixture.at(61));
  const [stall] = await incidents();
  expect(stall).toMatchObject({ severity: 'critical', summary: expect.stringContaining('the check continues') });

  await db.insertInto('rollout_controls').values({ rollout_id, kind: 'cancel', actor: 'ann' }).execute();
  await checks.run(fixture.at(62));
  const summary = expect.not.stringMatching(/check continues|rollout force/);
  expect(await incidents()).toMatchObject([{ id: stall.id, status: 'open', summary }]);
});

it.each([
  ['succeeded', 'resolved'],
  ['failed', 'open'],
])('upgrade_failed, after a later upgrade of the stopped node has %s, is %s', async (status, expected) => {
  const { db, services } = fixture;
  const { nodeId } = await fixture.node({ state: 'down' });
  const [rolloutId, fix] = [
    await insertRollout(db, { status: 'canceled' }),
    await insertRollout(db, { status: 'completed' }),
  ];
  await insertRolloutNode(db, rolloutId, nodeId, { status: 'failed', upgrade_phase: 'FAILED_ROLLBACK' });
  const page = { category: 'upgrade_failed', severity: 'critical', summary: 'It failed.', actor: 'system:rollout' };
  await openIncident(db, { ...page, nodeId, rolloutId, dedupeKey: nodeId, reason: reason('agent_unreachable') });
  await insertRolloutNode(db, fix, nodeId, { status, attempt_count: 1, started_at: new Date(Date.now() + 1_000) });
  await upgradeIncidents(services).run(fixture.at(0));
  expect(await db.selectFrom('incidents').select('status').where('node_id', '=', nodeId).execute()).toEqual([
    { status: expected },
  ]);
});
