import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { ArmedChain, FORK, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { sourcesOf } from '../testing/automatic/automatic-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { refreshCalendar } from '../upcoming/refresh-calendar.ts';
import { calendarMetrics } from './calendar-metrics.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 });

const LATER = 5 * 60_000;

let api: ApiFixture;
let chain: ArmedChain;
let fork: string;
const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);

beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(async () => {
  await sql(`delete from incidents; delete from upcoming_upgrades; delete from gateways;
    update rollout_nodes set stage_command_id = null; delete from agent_commands; delete from rollouts`);
  chain = await ArmedChain.create(api, { a: {}, b: {} });
  fork = await chain.start('v2.0.0', 'b', FORK);
  await chain.moveTo(FORK_HEIGHT - 500);
});
afterAll(() => api.dispose());

const set = (table: string, values: string, node = 'a') =>
  sql(`update ${table} set ${values} where ${table === 'nodes' ? 'id' : 'node_id'} = $1`, chain.nodes.get(node));
const outage = () => sql(`insert into gateways values ('g', now(), now() + interval '1 hour')`);
const refresh = () =>
  api.database.db.transaction().execute((tx) => refreshCalendar(tx, sourcesOf(api).files, chain.id));
const entry = async () => (await api.call<Page<UpcomingUpgradeView>>('GET', '/upcoming-upgrades')).body.items[0];
const progress = async () => (await api.call<RolloutDetail>('GET', `/rollouts/${fork}`)).body.fork;
const opened = async () => (await sql('select from incidents')).rowCount;
const OFFLINE = `last_heartbeat_at = '2020-01-01'`;
const DISARMED = `stage_state = 'staged', stage_goal = 'staged', stage_changed_at = now()`;

async function alerts(): Promise<boolean> {
  const registry = new Registry();
  await calendarMetrics(api.database.db, sourcesOf(api).targets.chains, registry).run(new Date());
  return (await registry.metrics()).includes('prepared="false"');
}

/** Whether each output calls the fork ready. */
async function answers() {
  const feed = await api.app.inject({ url: '/api/v1/calendar.ics', headers: { authorization: `Bearer ${api.key}` } });
  return {
    rollout: (await progress()).readiness.all_ready,
    calendar: (await entry()).prepared,
    feed: feed.body.replaceAll('\r\n ', '').includes('(staged on 2 of 2)'),
    metrics: !(await alerts()),
    reminders: (await chain.incidents(LATER)).length === 0,
  };
}
const all = (is: boolean) => ({ rollout: is, calendar: is, feed: is, metrics: is, reminders: is });

it.each([
  ['expired', 'false', 'rollout_nodes', `stage_changed_at = now() - interval '25 hours'`],
  ['not_running', 'false', 'node_components', 'active = false'],
  ['offline', 'unknown', 'nodes', OFFLINE],
])('every output agrees on a node that is %s, and the entry is not revised', async (cause, status, table, values) => {
  const { state, revision } = await entry();
  expect(await answers()).toEqual(all(true));
  await set(table, values);
  await refresh();
  expect(await answers()).toEqual(all(false));
  expect(await entry()).toMatchObject({ state, revision });
  expect((await progress()).nodes.flatMap(({ conditions }) => conditions)).toMatchObject([
    { type: 'ForkReady', status, reason: { params: { cause } } },
    { type: 'ForkReady', status: 'true', reason: null },
  ]);
});

it('an outage of the server neither opens a reminder nor ends one', async () => {
  await set('nodes', OFFLINE);
  await outage();
  expect(await chain.incidents(LATER)).toEqual([]);
  await sql('delete from gateways');
  expect(await chain.incidents(LATER)).toHaveLength(1);
  await outage();
  expect([(await chain.incidents(LATER)).length, await opened()]).toEqual([1, 1]);
});

it('a patch or a brief restart pages nobody', async () => {
  await set('node_components', 'active = false');
  await set('nodes', `state = 'maintenance', prior_state = 'healthy', maintenance_owner = id`);
  expect([await chain.incidents(LATER), await alerts()]).toEqual([[], false]);
  await set('node_components', 'active = false', 'b');
  await set('nodes', 'height_grew_at = now()', 'b');
  expect(await chain.incidents(LATER)).toEqual([]);
  await set('nodes', `height_grew_at = now() - interval '61 seconds'`, 'b');
  expect(await chain.incidents(LATER)).toEqual([expect.stringContaining('b is not running')]);
});

it.each([0, 1])('the swap leaves %i reminders open while the nodes are down', async (open) => {
  if (open) await set('rollout_nodes', DISARMED);
  await chain.incidents(LATER);
  await chain.moveTo(FORK_HEIGHT);
  await sql('update node_components set active = false');
  for (const status of ['in_progress', 'validating']) {
    await sql(`update rollout_nodes set status = $1, stage_state = 'activated'`, status);
    await refresh();
    expect(await chain.incidents(LATER)).toHaveLength(open);
    expect([(await entry()).prepared, await alerts()]).toEqual([false, false]);
  }
  await sql('update node_components set active = true');
  expect([await chain.incidents(LATER), await opened()]).toEqual([[], open]);
});

it('each loss of an arming is notified once', async () => {
  const after = async (values: string, node: string, laterMs = LATER) => {
    await set('rollout_nodes', values, node);
    expect(await chain.incidents(laterMs)).toHaveLength(1);
    return opened();
  };
  expect(await after(DISARMED, 'a')).toBe(1);
  expect(await after(DISARMED, 'b', -60_000), 'breaks in quick succession are collected').toBe(1);
  expect(await after(DISARMED, 'b')).toBe(2);
  expect(await after(DISARMED, 'b')).toBe(2);
  expect(await after(`stage_state = 'armed', stage_goal = 'armed'`, 'b')).toBe(2);
  expect(await after(DISARMED, 'b')).toBe(3);
});

it('a staged rollout with a start time still reports a failed staging, but not a stopped node', async () => {
  await sql(`update rollouts set start_at_height = null, activation = 'rollout', plan_name = null,
    target_version = 'v1.0.1', start_at = now() + interval '3 hours'`);
  await refresh();
  const own = async () => (await chain.incidents(LATER)).filter((text) => text.includes('v1.0.1'));
  await set('node_components', 'active = false');
  expect(await own()).toEqual([]);
  await set('rollout_nodes', `stage_state = 'not_ready', stage_error = 'no', stage_error_permanent = true`, 'b');
  expect(await own()).toEqual([expect.stringContaining('b could not stage')]);
});
