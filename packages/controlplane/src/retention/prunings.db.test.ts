import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { json } from '../db/database.ts';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { daysAgo, KEEP, RetentionFixture } from '../testing/retention/retention-fixture.ts';
import { retention } from './retention-loop.ts';

let fixture: RetentionFixture;
let health: HealthFixture;
beforeAll(async () => {
  fixture = await RetentionFixture.create();
  health = await HealthFixture.create();
});
afterAll(async () => {
  await fixture.dispose();
  await health.dispose();
});

const DAY = 24 * 3600;

it('prunes heartbeats after a day, except those that a running health check needs', async () => {
  const old = await health.node();
  const validating = await health.node();
  await health.validation(validating.nodeId);
  await health.beats(old, 0, 10);
  await health.beats(validating, 5, 10);
  const at = (seconds: number) => retention(health.db, KEEP, { nats: false, traces: false }).run(health.at(seconds));
  const left = async () => (await health.db.selectFrom('node_heartbeats').select('node_id').execute()).length;
  await at(DAY - 1);
  expect(await left()).toBe(5);
  await at(DAY + 7);
  expect(await left()).toBe(3);
  await at(2 * DAY);
  const rows = await health.db.selectFrom('node_heartbeats').select('node_id').execute();
  expect(rows).toEqual([{ node_id: validating.nodeId }, { node_id: validating.nodeId }]);
});

it('prunes sessions a month after they close, and never an open one', async () => {
  const { nodeId, sessionId } = await health.node();
  const open = await health.session(nodeId);
  await retention(health.db, KEEP, { nats: false, traces: false }).run(health.at(31 * DAY));
  const left = await health.db.selectFrom('agent_sessions').select('id').where('node_id', '=', nodeId).execute();
  expect(left).toEqual([{ id: open }]);
  expect(sessionId).not.toBe(open);
});

it('prunes idempotency keys after a day and keeps newer ones', async () => {
  for (const [key, hours] of [
    ['young', 23],
    ['old', 25],
  ] as const) {
    const answer = { actor: 'key:test', request_hash: key, response_status: 201, response_body: json({}) };
    const row = { key, ...answer, created_at: daysAgo(hours / 24) };
    await fixture.db.insertInto('idempotency_keys').values(row).execute();
  }
  await fixture.prune();
  expect(await fixture.db.selectFrom('idempotency_keys').select('key').execute()).toEqual([{ key: 'young' }]);
});

it('prunes an unstarted plan a month after it expired, and never a started one', async () => {
  const plan = { chain_profile_id: 'c', request: json({}), plan: json({}), facts: json({}), saved_by: 'key:test' };
  const insert = async (days: number, started: boolean) => {
    const by = started ? { started_by: 'key:test', started_at: daysAgo(days) } : {};
    const row = { ...plan, ...by, id: randomUUID(), rollout_id: randomUUID(), expires_at: daysAgo(days) };
    await fixture.db.insertInto('rollout_plans').values(row).execute();
    return row.id;
  };
  const kept = [await insert(29, false), await insert(400, true)];
  await insert(31, false);
  await fixture.prune();
  expect((await fixture.ids('rollout_plans')).sort()).toEqual(kept.sort());
});

it('prunes delivered messages after a week and dead letters after three months, and never one that is due', async () => {
  const channel = { name: 'ops', type: 'slack' as const, filter: json({}) };
  await fixture.db.insertInto('notification_channels').values(channel).execute();
  for (const [status, days] of [
    ['delivered', 6],
    ['delivered', 8],
    ['dead', 89],
    ['dead', 91],
    ['due', 400],
  ] as const) {
    const row = { channel: 'ops', status, attempts: days, ended_at: status === 'due' ? null : daysAgo(days) };
    await fixture.db.insertInto('notification_deliveries').values(row).execute();
  }
  await fixture.prune();
  const left = await fixture.db.selectFrom('notification_deliveries').select('attempts').orderBy('attempts').execute();
  expect(left.map(({ attempts }) => attempts)).toEqual([6, 89, 400]);
});
