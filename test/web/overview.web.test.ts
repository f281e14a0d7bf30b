import { chainsFromPresets } from '@hoodcloud/controlplane/enrollment/chain-from-presets';
import { enrollHost } from '@hoodcloud/controlplane/enrollment/enroll-host';
import { publishEndpoint } from '@hoodcloud/controlplane/enrollment/join-command';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { reportFailingSources } from '@hoodcloud/controlplane/upcoming-outputs/failing-sources';
import { remindOfUpgrades } from '@hoodcloud/controlplane/upcoming-outputs/upgrade-reminders';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { setSigning } from '@hoodcloud/testkit/signing-rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { insertExampleCalendar } from './example-calendar.ts';
import { EXAMPLE_FILES, insertExampleFleet, keepAlive } from './example-fleet.ts';
import { pageProblems } from './page-problems.ts';

let api: ApiFixture;
let url: string;
let browser: Browser;
let tab: SignedIn;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

const button = (name: string) => tab.page.getByRole('button', { name, exact: true });
const region = (name: string) => tab.page.getByRole('region', { name, exact: true });

/** Does what the gateway does when a host runs the command. */
async function join(command: string, name: string): Promise<void> {
  const { db } = api.database;
  const geth = { binaryName: 'geth', preset: 'geth', artifactKind: 'file', version: 'v1.16.9' } as const;
  const components = [{ ...geth, checksum: checksumOf('d') }];
  await enrollHost(db, chainsFromPresets(new ChainFiles(api.snapshots)), {
    token: /echo (\S+) \| sh/.exec(command)?.[1] ?? '',
    retryKey: name.padEnd(32, '-'),
    hostname: name,
    agentVersion: '0.1.0',
    platform: { os: 'linux', arch: 'amd64' },
    observeOnly: false,
    labels: {},
    nodes: [{ localName: name, name, exactName: true, chainId: 'ethereum-sepolia', nodeType: 'full', components }],
  });
  await publishEvents(db);
}

it('an empty installation leads from a join command to the first node, and says why if hosts cannot join', async () => {
  const { page, complaints } = tab;
  await page.getByRole('heading', { name: 'Add your first host' }).waitFor();
  expect(await pageProblems(tab, 'first-host')).toEqual([]);
  await button('Create the command').click();
  await page.getByRole('alert').getByText('Start the gateway role.').waitFor();
  expect(complaints.splice(0)).toEqual([expect.stringContaining('422')]);

  const gateway = { address: 'rollout.example.org:7443', authority: null, fingerprint: 'ab'.repeat(32), problem: null };
  await publishEndpoint(api.database.db, gateway);
  await page.getByLabel('Approve each node').check();
  await button('Create the command').click();
  await page.getByText('Waiting for the host').waitFor();
  await join((await page.locator('code').textContent()) ?? '', 'sepolia-1');
  await page.getByText('hoodctl upgrade ethereum-sepolia VERSION').waitFor();
  await button('Approve sepolia-1').waitFor();
  expect(await pageProblems(tab, 'first-host-joined', ['dark', 'phone'])).toEqual([]);

  await page.getByRole('link', { name: 'Open the overview' }).click();
  await api.call('PUT', '/notifications/channels/ops', { type: 'slack', secret: 'https://hooks.test/a' });
  await region('Needs attention').getByRole('button', { name: 'Approve sepolia-1' }).click();
  await page.getByLabel('Reason').fill('it is ours');
  await button('Approve').click();
  await page.getByText('Nothing needs you right now.').waitFor();
  await region('Chains').getByText('1 offline').waitFor();
});

describe('with a fleet', () => {
  beforeAll(async () => {
    for (const [file, text] of Object.entries(EXAMPLE_FILES)) await api.writeConfig(file, text);
    await insertExampleFleet(api.database.db);
    await insertExampleCalendar(api);
    const later = new Date(Date.now() + 100 * 60_000); // reminders wait until a change has settled
    await remindOfUpgrades(api.database.db, new ChainFiles(api.snapshots), later);
    await reportFailingSources(api.database.db, later);
    await api.database.pool.query(`update nodes set state = 'healthy' where name like 'full-%' and name > 'full-0040'`);
    await setSigning(api.database.db, '%');
    await api.database.pool.query(`update nodes set signing = null where node_type <> 'validator'`);
    await setSigning(api.database.db, 'hoodi-1', { unit: 'epoch' });
    await setSigning(api.database.db, 'validator-07', { turns: 'MMMMMMMMM' });
    await keepAlive(api.database.db);
    await publishEvents(api.database.db);
  });

  it('the overview shows what needs an operator, what is coming and running, and each chain, without a reload', async () => {
    await region('Needs attention').getByText('validator-06 failed to start v0.21.0').waitFor();
    const reminder = region('Needs attention').getByRole('listitem').filter({ hasText: 'Not ready' }).first();
    expect(await reminder.getByRole('link').getAttribute('href')).toMatch(/^\/upcoming\/[\w-]{36}$/);
    const row = (name: string) => region(name).getByRole('listitem').filter({ hasText: 'celestia-mocha' });
    await expect
      .poll(() => row('Running').textContent())
      .toMatch(/5 succeeded1 failed3 in progress1 skipped14 waiting/);
    await expect.poll(() => row('Chains').textContent()).toMatch(/21 healthy3 upgrading.*19 on v0.20.45 on v0.21.0/);
    await region('Coming up').getByText('draft ready to adopt').first().waitFor();
    await row('Chains').getByRole('link', { name: '23 of 24 validators signing, 1 not signing' }).waitFor();
    expect(await pageProblems(tab, 'overview')).toEqual([]);
    await region('Needs attention')
      .getByText(/^The registry source keeps failing[^.]+\.$/)
      .waitFor();
    await region('Needs attention').getByText('an operator must approve the canary batch').waitFor();
  });
});
