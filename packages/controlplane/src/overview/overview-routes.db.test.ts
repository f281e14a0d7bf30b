import type { Overview } from '@hoodcloud/contracts/http/overview';
import { healthText } from '@hoodcloud/contracts/http/overview-text';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { json } from '../db/database.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

const AN_HOUR_AGO = new Date(Date.now() - 3_600_000);
const NO_NODES = { healthy: 0, upgrading: 0, syncing: 0, unknown: 0, degraded: 0, down: 0, offline: 0 };

let api: ApiFixture;
let empty: Overview;
let overview: Overview;
const read = async () => (await api.call<Overview>('GET', '/overview')).body;

beforeAll(async () => {
  api = await ApiFixture.create();
  empty = await read();
  const { db } = api.database;
  const waits = json({ kind: 'wait', until: null, reasons: [reason('waiting_for_approval')] });
  const counts = { total_nodes: 3, succeeded_nodes: 1, pending_nodes: 2 };
  const busy = { chain_profile_id: 'busy' };
  const rolloutId = await insertRollout(db, { ...busy, ...counts, status: 'running', last_decision: waits });
  const upgrading = await insertNode(db, { ...busy, state: 'maintenance', maintenance_owner: rolloutId });
  await insertRolloutNode(db, rolloutId, upgrading, { status: 'in_progress', attempt_count: 1 });
  await insertNode(db, { ...busy, version: 'v2.0.0' });
  await insertNode(db, { ...busy, sync_status: 'stalled' });
  await insertNode(db, { ...busy, application_health: 'critical' });
  await insertNode(db, { ...busy, last_heartbeat_at: AN_HOUR_AGO });
  await insertNode(db, { ...busy, state: 'terminated', removed_at: AN_HOUR_AGO, version: 'v0.1.0' });
  await insertNode(db, { ...busy, name: 'newcomer', pending_approval: true, runningChecksum: null });
  await insertNode(db, { chain_profile_id: 'all-well' });
  await insertNode(db);
  await api.writeConfig(
    'testchain/profile.yaml',
    `${TEST_PROFILE}  height_metric: height\n  max_block_interval_seconds: 60\n`,
  );
  const height = { chain_profile_id: 'testchain', best_height: 1200, grew_at: AN_HOUR_AGO };
  await db.insertInto('chain_heights').values(height).execute();
  await insertRollout(db, { chain_profile_id: 'not-started' });
  await insertRollout(db, { chain_profile_id: 'over', status: 'completed' });
  await insertGroup(db, { chain_profile_id: 'group', status: 'paused' });
  overview = await read();
});
afterAll(() => api.dispose());

it('an empty installation has nothing to show', () => {
  expect(empty).toMatchObject({ attention: [], attention_total: 0, running: [], chains: [], health: NO_NODES });
});

it('counts each node once: offline whatever its last state, and not at all if removed or unapproved', () => {
  expect(overview.chains.find(({ chain_profile_id }) => chain_profile_id === 'busy')).toMatchObject({
    nodes: 5,
    health: { ...NO_NODES, healthy: 1, upgrading: 1, degraded: 1, down: 1, offline: 1 },
    components: [
      {
        binary_name: 'cometbft',
        versions: [
          { version: 'v1.0.0', nodes: 4 },
          { version: 'v2.0.0', nodes: 1 },
        ],
      },
    ],
  });
  expect(overview).toMatchObject({ nodes: 7, health: { healthy: 3 } });
});

it('lists halted chains first and healthy ones last', () => {
  expect(overview.chains.map(({ chain_profile_id, halted }) => [chain_profile_id, halted])).toEqual([
    ['testchain', true],
    ['busy', false],
    ['all-well', false],
  ]);
});

it('lists running rollouts with progress and reason, and a group between components', () => {
  expect(overview.running).toMatchObject([
    { brings: 'cometbft v2.0.0', succeeded_nodes: 1, in_flight_nodes: 1, reason: { code: 'waiting_for_approval' } },
    { subject_type: 'rollout_group', status: 'paused' },
  ]);
});

it('lists what needs an operator, most urgent first', () => {
  expect(overview.attention.map(({ kind, chain_profile_id }) => [kind, chain_profile_id])).toEqual([
    ['chain_halted', 'testchain'],
    ['approval', 'busy'],
    ['paused', 'group'],
    ['node_pending', 'busy'],
    ['no_notifications', null],
    ['not_started', 'not-started'],
  ]);
});

it('a flood of incidents is counted, and hides neither the worst of them nor other kinds', async () => {
  const { db } = api.database;
  for (let index = 0; index < 60; index += 1) {
    await openIncident(db, {
      category: 'version_drift',
      severity: index === 0 ? 'critical' : 'warning',
      dedupeKey: `drift-${index}`,
      summary: `drift ${index}`,
      reason: reason('waiting_for_approval'),
      actor: 'system:test',
    });
  }
  await db
    .updateTable('incidents')
    .set({ status: 'acknowledged', acknowledged_at: new Date(), acknowledged_by: 'key:test' })
    .where('summary', '=', 'drift 1')
    .execute();
  const { attention, attention_total } = await read();
  expect(attention_total).toBe(overview.attention_total + 59);
  expect(attention[1]).toMatchObject({ kind: 'incident', message: 'drift 0' });
  expect(attention.filter(({ kind }) => kind !== 'incident')).toEqual(overview.attention);
});

it('counts a node that does not answer in `syncing`, as 0.2.0 did, and shows it as unknown only', async () => {
  await insertNode(api.database.db, { chain_profile_id: 'mute', state: 'syncing', sync_status: 'unknown' });
  const { health } = (await read()).chains.find(({ chain_profile_id }) => chain_profile_id === 'mute');
  expect(health).toEqual({ ...NO_NODES, syncing: 1, unknown: 1 });
  expect(healthText(health)).toBe('1 unknown');
});

it('points out a chain until a working channel receives its incidents', async () => {
  const gaps = async () => (await read()).attention.filter(({ kind }) => kind === 'no_notifications');
  const put = (settings: object) =>
    api.call('PUT', '/notifications/channels/ops', { type: 'slack', secret: 'https://hooks.test/a', ...settings });
  const others = (await read()).chains.map((chain) => chain.chain_profile_id).filter((chain) => chain !== 'busy');
  await put({ chains: others });
  expect(await gaps()).toMatchObject([{ title: 'busy', message: expect.stringContaining('hoodctl notification add') }]);
  await put({ events: ['rollout_completed'] });
  expect(await gaps()).toMatchObject([{ title: `${others.length + 1} chains` }]);
  await put({});
  expect(await gaps()).toEqual([]);
  await api.database.pool.query('update notification_channels set failing_since = now()');
  expect(await gaps()).toMatchObject([{ message: expect.stringContaining('is failing') }]);
});
