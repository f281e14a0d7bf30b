import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import type { NotificationDeliveryView } from '@hoodcloud/contracts/http/notifications';
import { ReconcilerRunner } from '@hoodcloud/controlplane/app/reconciler-runner';
import { appendEvent } from '@hoodcloud/controlplane/events/append-event';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { channelDispatch, channelRegistration } from '@hoodcloud/controlplane/notifications/channel-dispatch';
import { type OpenChannel, openChannels } from '@hoodcloud/controlplane/notifications/open-channels';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { HookReceiver } from '@hoodcloud/controlplane/testing/notifications/hook-receiver';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, expect, it } from 'vitest';

const SECRET = `whsec_${Buffer.alloc(32, 9).toString('base64')}`;

let api: ApiFixture;
let connection: readonly string[];
let receiver: HookReceiver;
let runner: ReconcilerRunner;
let logged: string;
beforeAll(async () => {
  api = await ApiFixture.create();
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  connection = ['--url', url, '--api-key', api.key];
  receiver = await HookReceiver.start();
  const channels = await configured();
  logged = '';
  const note = (fields: object, message: string) => {
    logged += `${JSON.stringify(fields)} ${message}\n`;
  };
  const log = { info: note, warn: note, error: note };
  const { db, url: databaseUrl } = api.database;
  runner = new ReconcilerRunner({
    databaseUrl,
    log,
    reconcilers: [
      channelRegistration(db, channels),
      ...channels.map(({ config, channel }) => channelDispatch({ db, log }, config, channel)),
    ],
  });
  await runner.start();
  await until('both channels', async () => (await listed()).length === 2);
});
afterAll(async () => {
  await runner.stop();
  await receiver.stop();
  await api.dispose();
});

/** One webhook to the receiver and one to an unreachable address. */
async function configured(): Promise<OpenChannel[]> {
  const here = { allow_http: true, allow_private_addresses: true, type: 'webhook', secret: { env: 'SECRET' } };
  const file = join(api.configDir, 'channels.yaml');
  const stopped = await HookReceiver.start();
  await stopped.stop();
  const channels = [
    { ...here, name: 'bot', url: `${receiver.url}?token=hidden-in-the-address` },
    { ...here, name: 'gone', url: `${stopped.url}?token=hidden-in-the-address`, max_attempts: 1 },
  ];
  await writeFile(file, JSON.stringify({ channels }));
  return openChannels(file, { SECRET });
}

const hoodctl = (...words: string[]) => runAgainst(fetch, ['notification', ...words, ...connection]);
const listed = async () => JSON.parse((await hoodctl('list', '--output', 'json')).out);
const letters = async (): Promise<NotificationDeliveryView[]> =>
  JSON.parse((await hoodctl('dead-letters', '--output', 'json')).out);

it('hoodctl notification test reports the response of the receiver', async () => {
  expect(await hoodctl('test', 'bot')).toMatchObject({ code: 0, out: 'Delivered the test message to bot.\n' });
  expect(receiver.bodies).toMatchObject([{ type: 'test', data: { ordered_by: 'key:test' } }]);
  const { code, err } = await hoodctl('test', 'gone');
  expect(code).toBe(1);
  expect(err).toMatch(/gone: the webhook was not reached: .*ECONNREFUSED/);
  expect(await hoodctl('test', 'nobody')).toMatchObject({ code: 1, err: expect.stringContaining('nobody') });
});

it('a failing channel delays no other, and its dead letters can be listed and retried', async () => {
  const rolloutId = await insertRollout(api.database.db, { status: 'running' });
  await appendEvent(api.database.db, {
    kind: 'rollout_paused',
    subjectType: 'rollout',
    subjectId: rolloutId,
    rolloutId,
    actor: 'key:test',
  });
  await publishEvents(api.database.db);
  await until('the event', async () => receiver.bodies.some(({ type }) => type === 'rollout_paused'));
  const letter = await until('its dead letter', async () =>
    (await letters()).find(({ event_kind }) => event_kind === 'rollout_paused'),
  );
  expect(letter).toMatchObject({ channel: 'gone', event_kind: 'rollout_paused', rollout_id: rolloutId, attempts: 1 });
  const { code, err } = await hoodctl('retry', letter.id.slice(0, 8));
  expect([code, err]).toEqual([1, expect.stringContaining('the webhook was not reached')]);
  expect((await hoodctl('retry', '--channel', 'gone')).out).toMatch(/^1 queued for redelivery/);
  await until('the try', async () => (await letters()).some(({ id, attempts }) => id === letter.id && attempts === 3));
  expect((await hoodctl('retry')).code).toBe(2);
});

it('shows the status of channels without revealing URLs or secrets', async () => {
  const { out } = await hoodctl('list');
  expect(out).toMatch(/bot +webhook +ok/);
  expect(out).toMatch(/gone +webhook +failing since/);
  const answers = JSON.stringify([await listed(), await letters(), out, logged]);
  expect(answers).not.toContain('hidden-in-the-address');
  expect(answers).not.toContain(SECRET);
});

it('no table holds the API key, or the secret or URL of a channel', async () => {
  const { db } = api.database;
  const tables = await db.introspection.getTables();
  const rows = await Promise.all(
    tables.map(({ name }) =>
      db
        .selectFrom(name as 'events')
        .selectAll()
        .execute(),
    ),
  );
  const stored = JSON.stringify(rows, (_, value) => {
    if (typeof value === 'bigint') return String(value);
    return value?.type === 'Buffer' ? Buffer.from(value.data).toString() : value;
  });
  const [keyId = '', keySecret = ''] = api.key.replace('hc_', '').split('.');
  for (const visible of [keyId, '"bot"']) expect(stored).toContain(visible);
  for (const secret of [keySecret, SECRET, 'hidden-in-the-address']) expect(stored).not.toContain(secret);
});
