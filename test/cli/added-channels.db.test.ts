import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import { ReconcilerRunner } from '@hoodcloud/controlplane/app/reconciler-runner';
import { payloadCipher } from '@hoodcloud/controlplane/db/payload-cipher';
import { eventRelay } from '@hoodcloud/controlplane/events/event-relay';
import { resolveIncident } from '@hoodcloud/controlplane/incidents/incident-service';
import { openIncident } from '@hoodcloud/controlplane/incidents/open-incident';
import { addedChannelLoops } from '@hoodcloud/controlplane/notifications/added-channel-loops';
import { channelRegistration } from '@hoodcloud/controlplane/notifications/channel-dispatch';
import { registerChannels } from '@hoodcloud/controlplane/notifications/channel-store';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { HookReceiver } from '@hoodcloud/controlplane/testing/notifications/hook-receiver';
import { MailReceiver } from '@hoodcloud/controlplane/testing/notifications/mail-receiver';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';

const [KEY, NEW_KEY] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const HERE = '--allow-http --allow-private-addresses';
const actor = 'system:test';
const logged: unknown[] = [];
const note = (...line: unknown[]) => void logged.push(line);
const log = { info: note, warn: note, error: note };

let api: ApiFixture;
let url: string;
let hook: HookReceiver;
let mail: MailReceiver;
let runner: ReconcilerRunner | undefined;
beforeAll(async () => {
  api = await ApiFixture.create({ payloadKeys: [KEY] });
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
});
beforeEach(async () => {
  [hook, mail] = await Promise.all([HookReceiver.start(), MailReceiver.start()]);
  await restart([KEY]);
});
afterEach(async () => {
  await Promise.all([hook.stop(), mail.stop(), runner?.stop()]);
  runner = undefined;
  await api.database.pool.query('delete from notification_channels');
});
afterAll(() => api.dispose());

async function restart(keys: Buffer[]): Promise<void> {
  await runner?.stop();
  const { db, url: databaseUrl } = api.database;
  const reconcilers = [
    eventRelay(db),
    channelRegistration(db, []),
    addedChannelLoops({ db, log }, payloadCipher(keys)),
  ];
  runner = new ReconcilerRunner({ databaseUrl, log, reconcilers });
  await runner.start();
}

const hoodctl = (line: string, typed?: string) =>
  runAgainst(fetch, ['notification', ...line.split(' '), '--url', url, '--api-key', api.key], typed);
const addSlack = (name: string, path = name) => hoodctl(`add ${name} slack ${HERE}`, `${hook.url}/${path}`);
const listed = async () => JSON.parse((await hoodctl('list --output json')).out);
const sentTo = (path: string) =>
  hook.received.filter((one) => one.path.startsWith(`/hook/${path}`)).map(({ body }) => body);
const arrives = (path: string, text: string) =>
  until(`${text} at ${path}`, async () => sentTo(path).join().includes(text));
const open = (summary: string) =>
  openIncident(api.database.db, {
    category: 'upgrade_failed',
    severity: 'critical',
    dedupeKey: summary,
    summary,
    reason: { code: 'paused_by_operator', params: { actor } },
    actor,
  });

it('one command adds and tests a channel of each type, which then hears of an incident and its end', async () => {
  const types = {
    slack: `${HERE} --secret ${hook.url}/slack`,
    discord: `${HERE} --secret ${hook.url}/discord`,
    telegram: `${HERE} --endpoint ${hook.url}/telegram --chat-id=-100 --secret 1:a`,
    pagerduty: `${HERE} --endpoint ${hook.url}/pagerduty --secret ${'k'.repeat(32)}`,
    webhook: `${HERE} --endpoint ${hook.url}/webhook --secret whsec_${KEY.toString('base64')}`,
    email: `--from a@a.test --to b@a.test --smtp-host 127.0.0.1 --smtp-port ${mail.port} --smtp-tls none`,
  };
  for (const [type, flags] of Object.entries(types)) {
    const out = `Delivered the test message to ${type}.\n`;
    expect(await hoodctl(`add ${type} ${type} ${flags}`)).toMatchObject({ code: 0, out });
  }
  await resolveIncident(api.database.db, { id: await open('Down.'), actor });
  await until('three messages each', async () => hook.received.length + mail.mails.length === 18);
  for (const type of Object.keys(types)) {
    const texts = type === 'email' ? mail.mails.map(({ text }) => text) : sentTo(type);
    expect(texts).toEqual(['test', 'Down.', 'resolve'].map((text) => expect.stringContaining(text)));
  }
});

it('a failed test exits 1 and shows in the list, and adding the channel again delivers what waited', async () => {
  hook.answer = ({ path }) => ({ status: path.endsWith('typo') ? 404 : 204 });
  expect(await addSlack('ops', 'typo')).toMatchObject({ code: 1, err: expect.stringContaining('answered 404') });
  expect((await hoodctl('list')).out).toMatch(/ops +slack +failing/);
  await open('Waited.');
  await until('the backlog', async () => (await listed())[0].waiting === 1);
  expect((await addSlack('ops')).code).toBe(0);
  await arrives('ops', 'Waited.');
  expect((await addSlack('ops', 'typo')).code, 'the test goes to the new address').toBe(1);
});

it('a receiver that hangs delays no other channel', async () => {
  await Promise.all([addSlack('hangs'), addSlack('works')]);
  hook.answer = ({ path }) => (path.endsWith('hangs') ? null : { status: 204 });
  for (const summary of ['First.', 'Second.']) {
    await open(summary);
    await arrives('works', summary);
  }
  expect((await listed())[0], 'its first attempt has not timed out yet').toMatchObject({
    waiting: 2,
    last_error: null,
  });
});

it('a removed channel gets nothing, also when its name is used again', async () => {
  await Promise.all([addSlack('old'), addSlack('stays')]);
  expect(await hoodctl('remove old')).toMatchObject({ code: 0, out: 'Removed the channel old.\n' });
  await open('Meanwhile.');
  await arrives('stays', 'Meanwhile.');
  await addSlack('old');
  await open('Afterwards.');
  await arrives('old', 'Afterwards.');
  expect(sentTo('old').join()).not.toContain('Meanwhile.');
  const { items } = (await api.call('GET', '/audit?kind=channel_removed')).body;
  expect(items).toMatchObject([{ actor: 'key:test', data: { name: 'old' } }]);
});

it.each([
  ['--allow-http', 'private network'],
  ['--allow-private-addresses', 'without TLS'],
])('with only %s, a receiver on loopback is not called', async (flag, complaint) => {
  expect(await hoodctl(`add ops slack ${flag}`, hook.url)).toMatchObject({
    code: 1,
    err: expect.stringContaining(complaint),
  });
  expect(hook.received).toEqual([]);
});

it.each([
  ['add ops slack --secret hush', 1, 'http or https URL'],
  ['add Ops slack --secret hush', 1, 'lower-case'],
  ['add ops slack --secret hush --chat-id 1', 1, 'chat_id'],
  ['add ops slack --secret hush --events rollout_done', 1, 'events'],
  ['add ops slack', 2, 'Give the URL'],
  ['add ops email --to a@a.test', 2, 'needs --from, --smtp-host'],
  ['remove ops', 1, 'There is no notification channel ops'],
])('refuses %s', async (line, code, complaint) => {
  const run = await hoodctl(line, '');
  expect(run).toMatchObject({ code, err: expect.stringContaining(complaint) });
  expect(run.err).not.toContain('hush');
  expect(await listed()).toEqual([]);
});

it("does not send the API key to a chat whose address is given as the control plane's", async () => {
  const run = await runAgainst(fetch, ['notification', 'add', 'ops', 'slack', '--url', hook.url], hook.url);
  expect([run.code, hook.received]).toEqual([2, []]);
});

it('channels of the file and added ones leave each other alone', async () => {
  await addSlack('added');
  await registerChannels(api.database.db, [{ name: 'filed', type: 'slack', min_severity: 'info' }]);
  for (const run of [await addSlack('filed'), await hoodctl('remove filed')]) {
    expect(run).toMatchObject({ code: 1, err: expect.stringContaining('HOODCLOUD_NOTIFICATIONS_FILE') });
  }
  expect(await listed()).toMatchObject([
    { source: 'api', configured: true },
    { source: 'file', configured: true },
  ]);
});

it('no table, log or answer shows the secret of an added channel', async () => {
  hook.answer = ({ path }) => ({ status: 404, text: `Cannot POST ${path}` });
  const seen = [await addSlack('ops', 'hush-1'), await addSlack('ops', 'hush-2'), await listed(), logged, api.logged];
  const { db, pool } = api.database;
  for (const { name } of await db.introspection.getTables())
    seen.push((await pool.query(`select t::text from ${name} t`)).rows);
  expect(JSON.stringify(seen)).toContain('Cannot POST /***');
  for (const form of ['utf8', 'hex']) expect(JSON.stringify(seen)).not.toContain(Buffer.from('hush-').toString(form));
  const hashes =
    await pool.query(`select distinct request_hash from idempotency_keys where response_body->>'name' = 'ops'
    and response_body->>'source' = 'api' and created_at >= (select window_started_at from notification_channels)`);
  expect(hashes.rowCount, 'the hash of the request does not depend on the secret').toBe(1);
});

it('says when its key is missing, loses nothing meanwhile, and needs no old key after a rotation', async () => {
  await addSlack('ops');
  await restart([NEW_KEY]);
  await open('Kept.');
  await until('the complaint', async () => (await listed())[0].last_error?.includes('HOODCLOUD_PAYLOAD_KEYS'));
  await restart([NEW_KEY, KEY]);
  await arrives('ops', 'Kept.');
  await restart([NEW_KEY]);
  expect((await hoodctl('test ops')).code).toBe(0);
});
