import { randomUUID } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { loadBudgets } from '../policies/load-budgets.ts';
import { chainHealth, HealthFixture } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { healthValidation } from './health-validation.ts';
import { upgradeIncidents } from './upgrade-incidents.ts';

const fixture = await HealthFixture.create();
afterAll(() => fixture.dispose());

const signing = (identity, status = 'signing') => JSON.stringify({ standing: 'active', status, keys: { identity } });

async function checkOfSentry({
  before = 2,
  after = 2,
  backAt = 0,
  sync_status = 'synced',
  second = {},
  secondRuns = true,
  row = {},
  other = '',
}) {
  const { db, services } = fixture;
  const chain = { chain_profile_id: randomUUID() };
  const aNode = (more) => fixture.node({ ...chain, state: 'healthy', last_heartbeat_at: fixture.at(60), ...more });
  const sentry = await aNode({ node_type: 'sentry' });
  const { nodeId: node_id } = await aNode({ node_type: 'sentry', ...second });
  await db.updateTable('node_components').set({ active: secondRuns }).where('node_id', '=', node_id).execute();
  if (other) await aNode({ signing: signing(other) });
  const validator = await aNode({ signing: signing('AA'), ...row });
  const { id, rollout_id, rollout_node_id } = await fixture.validationRow(await fixture.validation(sentry.nodeId));
  await db
    .updateTable('rollouts')
    .set({ ...chain, status: 'running', ended_at: null })
    .where('id', '=', rollout_id)
    .execute();
  await db
    .updateTable('rollout_nodes')
    .set({ started_at: fixture.at(1) })
    .where('id', '=', rollout_node_id)
    .execute();
  await fixture.beats(sentry, 5, 60, (height) => ({ judged: { height, sync_status } }));
  await fixture.beats(validator, -30, 60, (at) => ({
    component: { metrics: [{ name: 'comet_peers', value: at < 1 || at === backAt ? before : after }] },
  }));
  await healthValidation(services, new ChainEvaluators(async () => chainHealth(), services.log)).run(fixture.at(61));
  const { codes, stalled_at } = await fixture.validationRow(id);
  return { verdict: `${stalled_at ? 'stalled ' : ''}${codes}`, chain, sentry, validator, rollout_node_id };
}

const offline = { last_heartbeat_at: fixture.zero };

it.each([
  ['has not come back to it', { after: 1 }, 'stalled validator_lost_peer'],
  ['is accepted and dropped again', { after: 1, backAt: 60 }, 'stalled validator_lost_peer'],
  ['has not come back while it syncs', { after: 1, sync_status: 'syncing' }, 'stalled validator_lost_peer'],
  ['has come back', {}, 'health_passed'],
  ['did not use it before', { before: 1, after: 1 }, 'health_passed'],
  [
    'has lost the other sentry, which is down',
    { after: 1, second: { state: 'down' }, secondRuns: false },
    'health_passed',
  ],
  ['has lost one, while the other is silent', { after: 1, second: offline }, 'stalled validator_lost_peer'],
  [
    'has lost one, while the other runs and counts as down',
    { after: 1, second: { state: 'down' } },
    'stalled validator_lost_peer',
  ],
  [
    'has lost one, while the other was stopped and is silent',
    { after: 1, second: { ...offline, state: 'down' }, secondRuns: false },
    'stalled validator_lost_peer',
  ],
  ['has public peers, which come and go', { before: 9, after: 1 }, 'health_passed'],
  ['does not report', { row: offline, other: 'BB' }, 'stalled validator_unseen'],
  ['does not report, while a standby has its key', { row: offline, other: 'AA' }, 'health_passed'],
  [
    'had stopped before its last report',
    { row: { ...offline, signing: signing('AA', 'not_signing') } },
    'health_passed',
  ],
  ['has not reported for days', { row: { last_heartbeat_at: fixture.at(-200_000) } }, 'health_passed'],
])('the check of one of two sentries, whose validator %s', async (_, fleet, verdict) => {
  expect(await checkOfSentry(fleet)).toMatchObject({ verdict });
});

it('a sentry that was rolled back counts as lost until its validator has its peers again', async () => {
  const { db, services } = fixture;
  const { chain, sentry, validator, rollout_node_id } = await checkOfSentry({ after: 1, row: { name: 'val' } });
  await db
    .updateTable('rollout_nodes')
    .set({ status: 'failed', upgrade_phase: 'ROLLED_BACK', ended_at: fixture.at(62) })
    .where('id', '=', rollout_node_id)
    .execute();
  const seenAt = async (second) => {
    await upgradeIncidents(services).run(fixture.at(second));
    const [{ unreached }] = await loadBudgets(db, { ...chain, node_type: 'sentry' }, fixture.at(second));
    return {
      unreached,
      ...(await db.selectFrom('incidents').selectAll().where('node_id', '=', sentry.nodeId).executeTakeFirst()),
    };
  };
  expect(await seenAt(63)).toMatchObject({
    status: 'open',
    summary: expect.stringContaining('If all its sentries run, restart val'),
    unreached: [{ nodeId: sentry.nodeId, validator: 'val' }],
  });
  await fixture.beats(validator, 65, 80, () => ({ component: { metrics: [{ name: 'comet_peers', value: 2 }] } }));
  expect(await seenAt(81)).toMatchObject({ status: 'resolved', unreached: [] });
});

it.each([
  ['follows the chain', () => ({ height: 900 }), 'failed'],
  ['is down', (at) => ({ height: at < 10 ? 900 : null }), 'open sentries_away'],
  ['has been back for a minute', (at) => ({ height: at > 240 ? 900 : null }), 'open sentries_away'],
  ['has been back for three minutes', (at) => ({ height: at > 120 ? 900 : null }), 'failed'],
  ['is cut off from the chain', () => ({ height: 5 }), 'open sentries_away', 50],
])('the check of a node without peers or blocks, whose only sentry %s', async (_, judgedAt, verdict, lag = 0) => {
  const { db, services } = fixture;
  const chain = { chain_profile_id: randomUUID() };
  const aNode = (more) => fixture.node({ ...chain, state: 'healthy', last_heartbeat_at: fixture.at(300), ...more });
  const [node, sentry] = [await aNode({}), await aNode({ node_type: 'sentry', height: 5 })];
  await aNode({ height: 900, height_grew_at: fixture.at(300), application_health: 'ok' });
  const { id, rollout_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  await db
    .updateTable('rollouts')
    .set({ ...chain, status: 'running', ended_at: null })
    .where('id', '=', rollout_id)
    .execute();
  const baseline = JSON.stringify({ healthy: true, heightGrowing: true, othersDown: [] });
  await db.updateTable('health_validations').set({ baseline }).where('id', '=', id).execute();
  await db
    .updateTable('agent_sessions')
    .set({ connected_at: fixture.at(-900) })
    .execute();
  await fixture.beats(node, 5, 300, () => ({ judged: { height: 5, application_health: 'degraded' } }));
  await fixture.beats(sentry, 5, 300, (at) => ({ judged: judgedAt(at) }));
  await db.updateTable('node_heartbeats').set({ lag }).where('node_id', '=', sentry.nodeId).execute();
  await healthValidation(services, new ChainEvaluators(async () => chainHealth(), services.log)).run(fixture.at(301));
  const { status, codes } = await fixture.validationRow(id);
  expect([status, ...codes.filter((code) => code === 'sentries_away')].join(' ')).toBe(verdict);
});
