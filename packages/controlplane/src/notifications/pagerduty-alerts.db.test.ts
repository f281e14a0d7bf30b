import { notificationChannelsSchema } from '@hoodcloud/contracts/files/notification-channels';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { publishEvents } from '../events/event-relay.ts';
import { acknowledgeIncident, resolveIncident } from '../incidents/incident-service.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { HookReceiver } from '../testing/notifications/hook-receiver.ts';
import { channelDispatch } from './channel-dispatch.ts';
import { registerChannels } from './channel-store.ts';
import { pagerDutyChannel } from './channels/pagerduty-channel.ts';
import { findChannel } from './notification-read-model.ts';
import { requestResend } from './ordered-deliveries.ts';

const KEY = 'k'.repeat(32);
const actor = 'key:ops';
let database: MigratedDatabase;
let receiver: HookReceiver;
let deliver: () => Promise<void>;

beforeEach(async () => {
  [database, receiver] = await Promise.all([createMigratedDatabase(), HookReceiver.start()]);
  const here = { url: receiver.url, allow_http: true, allow_private_addresses: true };
  const { channels } = notificationChannelsSchema.parse({
    channels: [{ name: 'pager', type: 'pagerduty', routing_key: { env: 'KEY' }, max_per_minute: 4, ...here }],
  });
  await registerChannels(database.db, channels);
  const parts = { db: database.db, log: { warn: () => undefined } };
  const { run } = channelDispatch(parts, channels[0], pagerDutyChannel(channels[0], KEY));
  deliver = async () => {
    await publishEvents(database.db);
    while ((await run(new Date())) > 0);
  };
});
afterEach(() => Promise.all([database.dispose(), receiver.stop()]));

const open = (dedupeKey: string, severity = 'critical') =>
  openIncident(database.db, {
    category: 'upgrade_failed',
    severity,
    nodeId: null,
    rolloutId: null,
    dedupeKey,
    summary: 'The node did not start.',
    reason: { code: 'paused_by_operator', params: { actor } },
    actor,
  });
const actions = () => receiver.bodies.map(({ event_action, dedup_key }) => `${event_action} ${dedup_key}`);

it('opens, acknowledges and resolves one alert with a critical incident, and opens none for a warning', async () => {
  const id = await open('a');
  await open('b', 'warning');
  await acknowledgeIncident(database.db, { id, actor });
  await resolveIncident(database.db, { id, actor });
  await publishEvents(database.db);
  expect(await findChannel(database.db, 'pager')).toMatchObject({ type: 'pagerduty', waiting: 3 });
  await deliver();
  expect(actions()).toEqual(['trigger', 'acknowledge', 'resolve'].map((action) => `${action} hoodcloud-${id}`));
  expect(receiver.bodies[0]).toMatchObject({
    routing_key: KEY,
    payload: { summary: 'The node did not start.', severity: 'critical', source: 'hoodcloud', class: 'upgrade_failed' },
  });
});

it('delays alerts beyond the rate limit instead of combining them', async () => {
  for (const key of 'abcdef') await open(key);
  await deliver();
  expect(new Set(actions()).size).toBe(4);
  expect(await findChannel(database.db, 'pager')).toMatchObject({ waiting: 2 });
});

it('opens an alert from a dead letter only while its incident is unresolved', async () => {
  const { answer } = receiver;
  receiver.answer = () => ({ status: 400 });
  const [ended, lasting] = [await open('a'), await open('b')];
  await deliver();
  await deliver();
  receiver.answer = answer;
  await resolveIncident(database.db, { id: ended, actor });
  await deliver();
  await requestResend(database.db, { channel: 'pager' }, actor);
  await deliver();
  expect(actions().filter((action) => action.startsWith('trigger'))).toEqual([`trigger hoodcloud-${lasting}`]);
});
