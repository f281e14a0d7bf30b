import { randomUUID } from 'node:crypto';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HealthFixture } from '../../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../../testing/health/reporting-node.ts';
import { reconnectNodes } from './reconnect-nodes.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const ago = (seconds) => new Date(Date.now() - seconds * 1000);
const chains = { runtime: async () => ({ budgets: { stop_seconds: 300 } }), stableMs: async () => null };

async function restartsAfter(change) {
  const { db } = fixture;
  const chain = randomUUID();
  const [sentry, validator] = [await reportingNode(fixture, { chain }), await reportingNode(fixture, { chain })];
  await sentry.set({ node_type: 'sentry' });
  await sentry.report({});
  await validator.report(signs('SS'));
  const signing = sql`signing || '{"status": "not_signing", "cause": "it gets no new blocks, and its chain is 20 ahead"}'`;
  await validator.set({ signing, height_grew_at: ago(90) });
  const { id, rollout_node_id } = await fixture.validationRow(await fixture.validation(sentry.nodeId));
  const check = (values) => db.updateTable('health_validations').set(values).where('id', '=', id).execute();
  const row = (values) => db.updateTable('rollout_nodes').set(values).where('id', '=', rollout_node_id).execute();
  await check({ status: 'failed', since: ago(80), ended_at: ago(40), reasons: '[{"code": "validator_cut_off"}]' });
  await row({ status: 'failed', upgrade_phase: 'ROLLED_BACK', ended_at: ago(20) });
  const connected = (connected_at) =>
    db.updateTable('agent_sessions').set({ connected_at }).where('node_id', '=', validator.nodeId).execute();
  await connected(ago(900));
  await change({ sentry, validator, check, row, db, connected });
  for (const _ of [1, 2]) await reconnectNodes(db, chains).run(new Date());
  const sent = await db
    .selectFrom('agent_commands')
    .select('payload')
    .where('node_id', '=', validator.nodeId)
    .execute();
  return sent.map(({ payload }) => decodeUpgradePayload(payload));
}

it('restarts a validator once if it stays cut off after its sentry was undone', async () => {
  expect(await restartsAfter(() => undefined)).toMatchObject([
    { restartPid: 7, requiredCapabilities: ['restart'], budgets: { stopMs: 300_000 } },
  ]);
});

it.each(
  Object.entries({
    'it signs again': ({ validator }) => validator.report(signs('SSSSSS')),
    'it was stopped': ({ validator }) => validator.report({ ...signs('SS'), active: false, mainPid: 0 }),
    'it was silent before the upgrade': ({ validator }) => validator.set({ height_grew_at: ago(400) }),
    'it has been silent for long': ({ validator, check }) =>
      Promise.all([validator.set({ height_grew_at: ago(700) }), check({ since: ago(690) })]),
    'it is being upgraded': ({ validator }) => validator.set({ state: 'maintenance', maintenance_owner: randomUUID() }),
    'it is being restarted for a halt height': async ({ validator, db }) => {
      const { rollout_node_id } = await fixture.validationRow(await fixture.validation(validator.nodeId));
      await db.updateTable('rollout_nodes').set({ status: 'pending' }).where('id', '=', rollout_node_id).execute();
      await db.deleteFrom('agent_commands').where('node_id', '=', validator.nodeId).execute();
      await db.insertInto('halt_restarts').values({ rollout_node_id, goal: 'armed', status: 'restarting' }).execute();
    },
    'it is held': ({ validator, db }) =>
      db
        .insertInto('node_holds')
        .values({ node_id: validator.nodeId, kind: 'hold', actor: 'a', reason: 'r', expires_at: ago(-60) })
        .execute(),
    'it has had no time to dial': ({ row }) => row({ ended_at: ago(0) }),
    'its host has only just got its network back': ({ connected }) => connected(ago(3)),
    'the sentry is down': ({ sentry }) => sentry.report({ active: false }),
    'the sentry still has the release': ({ row }) => row({ upgrade_phase: 'VERIFYING' }),
    'the sentry failed for another reason': ({ check }) => check({ reasons: '[{"code": "sync_stalled"}]' }),
  }),
)('leaves the validator alone if %s', async (_, change) => {
  expect(await restartsAfter(change)).toEqual([]);
});

it('restarts a standby behind the same sentry too', async () => {
  expect(
    await restartsAfter(({ validator }) => validator.set({ signing: null, sync_status: 'stalled', height: 1 })),
  ).toHaveLength(1);
});

it.each([
  ['has refused it, as for a full disk', 'refused', 40, 2],
  ['has refused it only just now', 'refused', 5, 1],
  ['has carried it out', 'completed', 40, 1],
])('whether the restart is sent again if the host %s', async (_, outcome, seconds, count) => {
  const sent = await restartsAfter(async ({ db, validator }) => {
    await reconnectNodes(db, chains).run(new Date());
    const ended = { status: outcome === 'refused' ? 'failed' : outcome, outcome, ended_at: ago(seconds) };
    await db.updateTable('agent_commands').set(ended).where('node_id', '=', validator.nodeId).execute();
  });
  expect(sent).toHaveLength(count);
});

it('restarts a validator without peers after the rollback of a sentry that had passed its check', async () => {
  const sent = await restartsAfter(async ({ validator, check, row }) => {
    await validator.report({ ...signs('SS'), metrics: metricsOf({ peers: 0 }) });
    await validator.set({ application_health: 'degraded', sync_status: 'stalled', height: 1 });
    await check({ status: 'passed', reasons: '[{"code": "health_passed"}]' });
    await row({ status: 'rolled_back' });
  });
  expect(sent).toHaveLength(1);
});

it('restarts a validator that was cut off minutes before the rollback, and long after the upgrade', async () => {
  const sent = await restartsAfter(async ({ sentry, validator, check, row, db }) => {
    await validator.report({ ...signs('SS'), metrics: metricsOf({ peers: 0 }) });
    await validator.set({
      application_health: 'degraded',
      sync_status: 'stalled',
      height: 1,
      height_grew_at: ago(300),
    });
    await check({ status: 'passed', reasons: '[{"code": "health_passed"}]' });
    await row({ status: 'rolled_back' });
    const [{ id: _, ...ofRollback }] = await db
      .selectFrom('health_validations')
      .selectAll()
      .where('node_id', '=', sentry.nodeId)
      .execute();
    const ofUpgrade = {
      ...ofRollback,
      attempt_id: randomUUID(),
      reasons: '[]',
      since: ago(1_200),
      ended_at: ago(1_100),
    };
    await db.insertInto('health_validations').values(ofUpgrade).execute();
  });
  expect(sent).toHaveLength(1);
});
