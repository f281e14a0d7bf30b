import { randomUUID } from 'node:crypto';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadHealthHolds } from '../rollouts/snapshot/load-health-holds.ts';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { passedCheck } from '../testing/health/passed-check.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

const NOW = sql`clock_timestamp()`;

it('an unchanged validator that stops signing holds the rollout, unless somebody has stopped it', async () => {
  const [node, validator] = [await aNode({ chain: 'behind' }), await aNode({ chain: 'behind' })];
  await validator.report(signs('SS'));
  const { rollout_id } = await passedCheck(fixture, node);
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
  const { rollout_id } = await passedCheck(fixture, node);
  await node.report({ metrics: metricsOf({ height: 0 }) });
  for (const active of [true, false]) {
    await sentry.report({ active });
    await node.watch();
    expect((await loadHealthHolds(fixture.db, rollout_id)).troubled).toHaveLength(Number(active));
  }
});

it("a validator that a later sentry upgrade cuts off gets one page, which names the sentry's rollout", async () => {
  const { db } = fixture;
  const [node, sentry] = [await aNode({ chain: 'later' }), await aNode({ chain: 'later' })];
  await node.set({ node_type: 'validator' });
  await sentry.set({ node_type: 'sentry' });
  await node.report(signs('SS'));
  const checks = [
    await passedCheck(fixture, node),
    await fixture.validationRow(await fixture.validation(sentry.nodeId)),
  ];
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
  const { id, rollout_id } = await passedCheck(fixture, node);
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
