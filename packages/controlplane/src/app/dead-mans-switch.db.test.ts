import { insertNode } from '@hoodcloud/testkit/rows';
import { until } from '@hoodcloud/testkit/until';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readConfig } from '../config/config.ts';
import { publishEvents } from '../events/event-relay.ts';
import { deadMansSwitch } from '../notifications/dead-mans-switch.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { HookReceiver } from '../testing/notifications/hook-receiver.ts';
import { openProcessParts } from './process-parts.ts';
import { startReconcilerRole } from './reconciler-role.ts';
import { ReconcilerRunner } from './reconciler-runner.ts';

let api: ApiFixture;
let hook: HookReceiver;
let warnings: string[];
const log = { info: () => undefined, error: () => undefined, warn: (_, text: string) => void warnings.push(text) };
beforeEach(async () => {
  [api, hook] = await Promise.all([ApiFixture.create(), HookReceiver.start()]);
  warnings = [];
  await insertNode(api.database.db, {});
  const here = { allow_http: true, allow_private_addresses: true };
  await api.call('PUT', '/notifications/channels/ops', { type: 'slack', secret: hook.url, ...here });
  await publishEvents(api.database.db);
});
afterEach(() => Promise.all([api.dispose(), hook.stop()]));

const pings = () => hook.received.filter(({ path }) => path === '/hook/ping').length;
const check = (watched = []) =>
  deadMansSwitch({ db: api.database.db, log }, `${hook.url}/ping`, watched).run(new Date());

it('the reconciler role pings once its loops have run', async () => {
  const config = readConfig({
    DATABASE_URL: api.database.url,
    HOODCLOUD_CONFIG_DIR: api.configDir,
    TEMPORAL_ADDRESS: new URL(hook.url).host, // A page needs no Temporal.
    HOODCLOUD_DEAD_MANS_SWITCH_URL: `${hook.url}/ping`,
  });
  const parts = await openProcessParts(config, log);
  const role = await startReconcilerRole(parts);
  try {
    await until('a ping', async () => pings() > 0);
  } finally {
    await role.stop();
    await parts.close();
  }
});

it.each([
  ['update notification_channels set failing_since = now()', 'failing or behind'],
  ["update events set occurred_at = now() - interval '3 minutes'", 'failing or behind'],
  ['delete from notification_channels', 'no working notification channel'],
  ["insert into gateways values ('lost', now() - interval '1 minute')", 'no gateway is up'],
])('stops pinging after: %s', async (statement, why) => {
  await check();
  await api.database.pool.query(statement);
  await check();
  expect([pings(), warnings]).toEqual([1, [expect.stringContaining(why)]]);
});

it('stops pinging when a loop fails or hangs on an instance that still renews its leases', async () => {
  const { pool, url: databaseUrl } = api.database;
  let release: (did: number) => void;
  const hang = new Promise<number>((resolve) => {
    release = resolve;
  });
  let isBroken = false;
  const faults = { works: async () => 0, fails: () => Promise.reject(new Error('no')), hangs: () => hang };
  const reconcilers = Object.entries(faults).map(([name, fault]) => ({
    name,
    intervalMs: 20,
    run: async () => (isBroken ? fault() : 0),
  }));
  const runner = new ReconcilerRunner({ databaseUrl, log, reconcilers });
  const fresh = async () =>
    (await pool.query("select from leader_leases where succeeded_at > now() - interval '1 minute'")).rowCount;
  await runner.start();
  try {
    await until('a run of each', async () => (await fresh()) === 3);
    await check(reconcilers);
    isBroken = true;
    // The next renewals may still record runs from before.
    for (let round = 0; round < 3; round++) {
      await pool.query("update leader_leases set succeeded_at = now() - interval '3 minutes'");
      await until('a renewal', fresh);
    }
    await check(reconcilers);
    expect([pings(), warnings.at(-1)]).toEqual([1, expect.stringMatching(/recently: fails, hangs$/)]);
  } finally {
    release(0);
    await runner.stop();
  }
});

it('reports a ping that was not accepted, without its URL', async () => {
  hook.answer = ({ path }) => ({ status: 404, text: path });
  await expect(check()).rejects.toThrow(/^the dead man's switch answered 404$/);
  hook.answer = () => ({ status: 200, text: 'OK (not found)' });
  await expect(check()).rejects.toThrow('does not know this check');
});
