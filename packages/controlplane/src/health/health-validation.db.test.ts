import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import type { Reconciler } from '../feature/feature.ts';
import { componentReport } from '../testing/gateway/wire-agent.ts';
import { chainHealth, HealthFixture, OLD } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import type { ChainHealth } from './chain-health.ts';
import { upsertComponents } from './component-store.ts';
import { healthValidation } from './health-validation.ts';

let fixture: HealthFixture;
let validator: Reconciler;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
beforeEach(async () => {
  validator = validatorFor(chainHealth());
  // Only the test's own validation is open.
  await fixture.db.deleteFrom('health_validations').execute();
  await fixture.db.deleteFrom('chain_heights').execute();
});
afterAll(() => fixture.dispose());

function validatorFor(health: ChainHealth | null): Reconciler {
  return healthValidation(fixture.services, new ChainEvaluators(() => Promise.resolve(health), fixture.services.log));
}

async function upgradedNode() {
  const node = await fixture.node({ state: 'healthy' });
  return { node, id: await fixture.validation(node.nodeId) };
}

function messagesTo(id: string) {
  return fixture.db.selectFrom('engine_messages').select('workflow_id').where('activity_id', '=', id).execute();
}

function incidentsOf(nodeId: string) {
  return fixture.db
    .selectFrom('incidents')
    .select(['category', 'severity', 'summary'])
    .where('node_id', '=', nodeId)
    .execute();
}

it('passes a node that runs the new version for the whole wait, and notifies Temporal', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 30);
  await validator.run(fixture.at(29));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', codes: ['health_window'] });
  expect(await validator.run(fixture.at(31))).toBe(1);
  const row = await fixture.validationRow(id);
  expect(row).toMatchObject({ status: 'passed', codes: ['health_passed'] });
  expect(row.ended_at).not.toBeNull();
  expect(await messagesTo(id)).toEqual([{ workflow_id: row.workflow_id }]);
  expect(await incidentsOf(node.nodeId)).toEqual([]);
});

it('does not pass a node while its chain has no profile, and goes on once it has one', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 30);
  await validatorFor(null).run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', codes: ['profile_missing'] });
  expect(await incidentsOf(node.nodeId)).toMatchObject([{ category: 'upgrade_stalled' }]);
  await validator.run(fixture.at(32));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'passed' });
});

it.each([
  ['before its upgrade', 1, 'failed'],
  ['during its upgrade', -1, 'open'],
])('a node that is not ready, and whose agent has connected %s', async (_, startedAt, status) => {
  const { node, id } = await upgradedNode();
  const attempt = fixture.db.updateTable('rollout_nodes').where('node_id', '=', node.nodeId);
  await attempt.set({ started_at: fixture.at(startedAt) }).execute();
  await fixture.beats(node, 5, 90, (at) => ({ judged: { ready: false, height: at } }));
  await validatorFor(chainHealth({ ready_expression: 'true' })).run(fixture.at(91));
  expect(await fixture.validationRow(id)).toMatchObject({ status });
});

it('neither fails nor passes a node while its runtime cannot be read, and says why', async () => {
  const { node, id } = await upgradedNode();
  const metricsError = "the component's status can't be read: the API server does not answer";
  const component = { active: false, mainPid: 0, runningChecksum: '', metricsError };
  await fixture.beats(node, 5, 10);
  await fixture.beats(node, 15, 200, () => ({ component, judged: { application_health: 'critical' } }));
  await upsertComponents(fixture.db, [
    { nodeId: node.nodeId, components: [create(ComponentReportSchema, componentReport(component))] },
  ]);
  await validator.run(fixture.at(201));
  expect(await fixture.validationRow(id)).toMatchObject({
    status: 'open',
    reasons: [{ params: { cause: metricsError } }],
  });
  expect(await incidentsOf(node.nodeId)).toMatchObject([{ category: 'upgrade_stalled' }]);
  await fixture.beats(node, 205, 240);
  await validator.run(fixture.at(241));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'passed' });
});

it('runs again when the wait ends, if that is sooner than its interval', async () => {
  const { node } = await upgradedNode();
  await fixture.beats(node, 5, 30);
  await validator.run(fixture.at(10));
  expect(validator.intervalMs).toBe(1_000);
  await validator.run(fixture.at(29.7));
  expect(validator.intervalMs).toBe(300);
});

it('finishes a validation once when two instances evaluate it at the same moment', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 30);
  // Each instance loads the chain's rules after reading the open rows, so all have read them before any continues.
  const arrived: (() => void)[] = [];
  const meet = () =>
    new Promise<void>((resolve) => {
      arrived.push(resolve);
      if (arrived.length === 3) for (const goOn of arrived) goOn();
    });
  const evaluators = () => new ChainEvaluators(() => meet().then(() => chainHealth()), fixture.services.log);
  const runs = [1, 2, 3].map(() => healthValidation(fixture.services, evaluators()));
  const ended = await Promise.all(runs.map((one) => one.run(fixture.at(31))));
  expect(ended.reduce((sum, one) => sum + one, 0)).toBe(1);
  expect(await messagesTo(id)).toHaveLength(1);
});

it('fails a crash loop at once, before the time is over, with the number of restarts', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 15, (at) => ({ component: { restarts: at / 2.5, mainPid: 100 + at } }));
  await validator.run(fixture.at(16));
  expect(await fixture.validationRow(id)).toMatchObject({
    status: 'failed',
    reasons: [{ code: 'crash_loop', params: { restarts: 4 } }],
  });
  expect(await incidentsOf(node.nodeId)).toEqual([]);
});

it('counts no more restarts than the chain allows as a crash loop', async () => {
  validator = validatorFor(chainHealth({ max_restarts: 10 }));
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 15, (at) => ({ component: { restarts: at / 2.5, mainPid: 100 + at } }));
  await validator.run(fixture.at(16));
  expect((await fixture.validationRow(id)).status).toBe('open');
});

it('counts restarts from the number in the result, excluding those tolerated at the start', async () => {
  const { node, id } = await upgradedNode();
  await fixture.resultOf(id, { restarts: 7 });
  await fixture.beats(node, 5, 10, () => ({ component: { restarts: 7, mainPid: 100 } }));
  await validator.run(fixture.at(11));
  expect((await fixture.validationRow(id)).status).toBe('open');
  const other = await upgradedNode();
  await fixture.resultOf(other.id, { restarts: 7 });
  await fixture.beat(other.node, { at: 5, component: { restarts: 11, mainPid: 104 } });
  await validator.run(fixture.at(6));
  expect(await fixture.validationRow(other.id)).toMatchObject({
    reasons: [{ code: 'crash_loop', params: { restarts: 4 } }],
  });
});

it('fails a node without a main process for 10 s', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 10, () => ({ component: { mainPid: 0, active: false, runningChecksum: '' } }));
  await validator.run(fixture.at(11));
  expect((await fixture.validationRow(id)).status).toBe('open');
  await fixture.beat(node, { at: 15, component: { mainPid: 0, active: false, runningChecksum: '' } });
  await validator.run(fixture.at(16));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'failed', codes: ['no_main_process'] });
});

it('fails a node on which the old version runs, and says which', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 30, () => ({ component: { runningChecksum: OLD } }));
  await validator.run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({
    status: 'failed',
    reasons: [{ code: 'wrong_version_running', params: { actual: OLD } }],
  });
});

it('raises upgrade_stalled when the wait is over and the node is running but has not passed', async () => {
  const { node } = await upgradedNode();
  await fixture.beats(node, 5, 30, () => ({ judged: { application_health: 'unknown' } }));
  await validator.run(fixture.at(31));
  const incidents = await incidentsOf(node.nodeId);
  expect(incidents).toMatchObject([{ category: 'upgrade_stalled', severity: 'warning' }]);
  expect(incidents[0]?.summary).toMatch(/has neither passed nor failed its health check\. Its health is unknown/);
});

it('pages for a lone node whose blocks get ever older, because no watch follows a stalled check', async () => {
  const { node } = await upgradedNode();
  await fixture.beats(node, -60, -5, (at) => ({ judged: { height: 100 + at } }));
  await fixture.beats(node, 5, 70, (at) => ({ judged: { height: 100 + at / 5, head_delay_ms: 30_000 + at * 500 } }));
  await fixture.chainHeight(114, 70);
  await fixture.db.updateTable('chain_heights').set({ block_interval_ms: 2_000 }).execute();
  await validator.run(fixture.at(71));
  expect(await incidentsOf(node.nodeId)).toMatchObject([
    { category: 'upgrade_stalled', severity: 'critical', summary: expect.stringContaining('33 blocks behind') },
  ]);
});

it('advises no command that a finished rollout would refuse', async () => {
  const { node, id } = await upgradedNode();
  const { rollout_id } = await fixture.validationRow(id);
  await fixture.db
    .updateTable('rollouts')
    .set({ status: 'completed', ended_at: new Date() })
    .where('id', '=', rollout_id)
    .execute();
  await validator.run(fixture.at(61));
  const [{ summary }] = await incidentsOf(node.nodeId);
  expect(summary).toContain('Its rollout has finished');
  expect(summary).not.toContain('force');
});

it('waits for a heartbeat past the time, then asks a person', async () => {
  const { node, id } = await upgradedNode();
  await validator.run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', codes: ['no_fresh_heartbeat'] });
  await validator.run(fixture.at(61));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', codes: ['no_fresh_heartbeat'] });
  expect(await incidentsOf(node.nodeId)).toMatchObject([{ category: 'upgrade_stalled' }]);
});

it('counts no heartbeat that was received before the result, or on an earlier session', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, -30, 0);
  const old = node.sessionId;
  await fixture.beats(node, 5, 30);
  await fixture.session(node.nodeId);
  await validator.run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', codes: ['no_fresh_heartbeat'] });
  await fixture.beat(node, { at: 32, sessionId: old });
  await validator.run(fixture.at(61));
  expect((await fixture.validationRow(id)).codes).toEqual(['no_fresh_heartbeat']);
});

it('fails a node whose height is stuck while its chain grows', async () => {
  const { node, id } = await upgradedNode();
  await fixture.chainHeight(50, 30);
  await fixture.beats(node, 5, 30, () => ({ judged: { sync_status: 'stalled' } }));
  await validator.run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'failed', codes: ['sync_stalled'] });
});

it.each([
  [195, 'open'],
  [70, 'failed'],
])('a node that has not followed at 200 s a chain that resumed at %d s', async (resumedAt, status) => {
  const chain = { chain_profile_id: `resumed-${resumedAt}` };
  const ahead = { height: 20, height_grew_at: fixture.at(200), last_heartbeat_at: fixture.at(200) };
  const other = await fixture.node({ ...chain, ...ahead, application_health: 'ok' });
  await fixture.beats(other, 50, 200, (at) => ({ judged: { height: at < resumedAt ? 10 : 20 } }));
  const node = await fixture.node({ ...chain, state: 'healthy' });
  const id = await fixture.validation(node.nodeId);
  await fixture.beats(node, 5, 200, (at) => ({ judged: at < resumedAt ? {} : { sync_status: 'stalled' } }));
  await validator.run(fixture.at(200));
  expect(await fixture.validationRow(id)).toMatchObject({ status });
});

it('never fails a node because its chain has halted', async () => {
  const still = { height: 10, height_grew_at: fixture.at(0), last_heartbeat_at: fixture.at(30) };
  await fixture.node({ ...still, application_health: 'ok' }); // the rollout has not touched it
  const { node, id } = await upgradedNode();
  await fixture.chainHeight(50, -60);
  await fixture.beats(node, 5, 30, () => ({ judged: { sync_status: 'stalled' } }));
  await validator.run(fixture.at(31));
  expect((await fixture.validationRow(id)).status).toBe('passed');
});

it.each([
  [null, 'failed', ['not_ready']],
  [false, 'failed', ['not_ready']],
  [true, 'passed', ['health_passed']],
])('with a ready_expression whose answer is %s it is %s', async (ready, status, codes) => {
  validator = validatorFor(chainHealth({ ready_expression: 'metrics.signed > 0' }));
  const { node, id } = await upgradedNode();
  await fixture.chainHeight(50, 30);
  await fixture.beats(node, 5, 30, (at) => ({ judged: { ready, height: at } }));
  await validator.run(fixture.at(31));
  expect(await fixture.validationRow(id)).toMatchObject({ status, codes });
});

it('tolerates one bad reading', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 40, (at) => (at === 20 ? { judged: { application_health: 'critical' } } : {}));
  await validator.run(fixture.at(41));
  expect((await fixture.validationRow(id)).status).toBe('passed');
});

it.each([
  ['ok', 'open', ['health_regressed']],
  ['degraded', 'passed', ['passed_no_worse']],
])(
  'a node that was %s before its command and is degraded after it has a check that is %s',
  async (before, status, codes) => {
    const { node, id } = await upgradedNode();
    await fixture.beats(node, -20, -5, () => ({ judged: { application_health: before, height: null } }));
    await fixture.beats(node, 5, 30, (at) => ({ judged: { application_health: 'degraded', height: at } }));
    await validator.run(fixture.at(31));
    expect(await fixture.validationRow(id)).toMatchObject({ status, codes, baseline: { healthy: before === 'ok' } });
  },
);

it.each([
  [100, 'node_starting'],
  [50, 'startup_timed_out'],
  [200, 'startup_timed_out'],
])('a node at height 99 with a halt notice for %i that does not answer after the swap is %s', async (notice, code) => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, -20, -5, () => ({
    component: { haltNotice: { height: BigInt(notice) } },
    judged: { height: 99 },
  }));
  await fixture.beats(node, 5, 60, () => ({ judged: { application_health: 'unknown', height: null } }));
  await validator.run(fixture.at(61));
  expect((await fixture.validationRow(id)).codes).toContain(code);
});

it.each([
  ['none', '1.17.0', null, 'failed'],
  ['none', '1.16.9', null, 'open'],
  ['none', '1.16.9', 3_600, 'failed'],
  ['none', '1.16.9', 10, 'open'],
  ['breaking', '1.17.0', null, 'open'],
  ['breaking', '1.17.0', 3_600, 'failed'],
])(
  'a worse geth 1.17.1 (migration: %s, from %s, checkpoint until second %s) has a check that is %s',
  async (migration_type, previous_version, expiresAt, status) => {
    const { db } = fixture;
    const { node, id } = await upgradedNode();
    const { rollout_id, rollout_node_id, attempt_id, binary_name } = await fixture.validationRow(id);
    const release = { migration_type, binary_name, target_version: '1.17.1' };
    await db.updateTable('rollouts').set(release).where('id', '=', rollout_id).execute();
    const attempt = { previous_version, attempt_count: 1, requested_attempt: 1 };
    await db.updateTable('rollout_nodes').set(attempt).where('id', '=', rollout_node_id).execute();
    const saved = expiresAt ? [{ attempt_id, taken_at: fixture.zero, expires_at: fixture.at(expiresAt) }] : [];
    await db
      .updateTable('node_components')
      .set({ checkpoints: JSON.stringify(saved) })
      .where('node_id', '=', node.nodeId)
      .execute();
    await fixture.beats(node, 5, 30, (at) => ({ judged: { application_health: 'critical', height: at } }));
    await validatorFor({ ...chainHealth(), binaries: [{ name: binary_name, extends: 'geth' }] }).run(fixture.at(31));
    expect((await fixture.validationRow(id)).status).toBe(status);
    expect(await incidentsOf(node.nodeId)).toMatchObject([{ severity: status === 'open' ? 'critical' : 'warning' }]);
  },
);

it('evaluates 500 open validations in one run', async () => {
  const { node, id } = await upgradedNode();
  await fixture.beats(node, 5, 30);
  await addCopies(id, 499);
  expect(await validator.run(fixture.at(31))).toBe(500);
});

it('thousands of waiting checks do not hide the crash loop of a later node', async () => {
  await addCopies((await upgradedNode()).id, 2_100);
  const { node, id } = await upgradedNode();
  await addCopies(id, 49); // their ids are random, so they lie on every page
  await fixture.beats(node, 5, 15, (at) => ({ component: { restarts: at / 2.5, mainPid: 100 + at } }));
  expect(await validator.run(fixture.at(16))).toBe(50);
});

/** More validations of the same node: their attempts differ. */
function addCopies(id: string, copies: number): Promise<unknown> {
  return fixture.database.pool.query(
    `insert into health_validations (node_id, rollout_id, rollout_node_id, attempt_id, binary_name, expected_checksum,
            health_wait_ms, workflow_id, since)
     select node_id, rollout_id, rollout_node_id, attempt_id || copy, binary_name, expected_checksum, health_wait_ms,
            workflow_id, since
       from health_validations, generate_series(1, $2::int) copy where id = $1`,
    [id, copies],
  );
}

it.each([
  ['a fork', 'plan', 61, {}, 'failed'],
  ['a fork whose node may be about to pass', 'plan', 56, {}, 'open'],
  ['a fork whose node is down and may need its undo', 'plan', 61, { active: false, mainPid: 0 }, 'open'],
  ['a migration, which must not be cut short', 'rollout', 61, {}, 'open'],
])('a check that waits for the first block of %s, when it is canceled', async (_, activation, at, end, status) => {
  const { db } = fixture;
  const { node, id } = await upgradedNode();
  const { rollout_id } = await fixture.validationRow(id);
  const fork = { activation, stage: true, start_at_height: 10, strategy: 'all_at_once' };
  const migration = { migration_type: 'compatible' };
  await db
    .updateTable('rollouts')
    .set(activation === 'plan' ? fork : migration)
    .where('id', '=', rollout_id)
    .execute();
  const judged = activation === 'plan' ? {} : { application_health: 'unknown', height: null };
  await fixture.beats(node, 5, at, (second) => ({ judged, component: second > 40 ? end : {} }));
  await validator.run(fixture.at(at));
  expect(await fixture.validationRow(id)).toMatchObject({ status: 'open', stalled_at: null });
  await db.insertInto('rollout_controls').values({ rollout_id, kind: 'cancel', actor: 'alice' }).execute();
  await validator.run(fixture.at(at));
  const row = await fixture.validationRow(id);
  expect([row.status, row.codes.includes('health_check_abandoned')]).toEqual([status, status === 'failed']);
});
