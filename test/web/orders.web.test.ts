import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { GROUP_BINARIES, insertGroupComponents } from '@hoodcloud/testkit/group-rows';
import { longTest } from '@hoodcloud/testkit/long-test';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { pageProblems } from './page-problems.ts';

const PROFILE = `chain_profile_id: pair
node_types: [validator]
binaries: [{ name: execution }, { name: companion }]
health: { healthy_expression: metrics.up == 1, synced_expression: metrics.syncing == 0 }
`;
const manifest = (binary: string, version = 'v2') => `upgrade_id: ${binary}-${version}
chain_profile_id: pair
node_type: validator
binary_name: ${binary}
target_version: ${version}
target_url: https://example.org/${binary}
target_checksum: ${checksumOf('b')}
`;

let api: ApiFixture;
let url: string;
let browser: Browser;
let tab: SignedIn;
const nodes: string[] = [];
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  await api.writeConfig('pair/profile.yaml', PROFILE);
  for (const binary of GROUP_BINARIES) await api.writeConfig(`upgrades/pair/${binary}-v2.yaml`, manifest(binary));
  for (const [index, zone] of ['eu', 'eu', 'us', 'us'].entries()) {
    const id = await insertNode(api.database.db, {
      name: `val-${index}`,
      chain_profile_id: 'pair',
      labels: JSON.stringify({ zone }),
      runningChecksum: null,
      last_heartbeat_at: new Date(Date.now() + 3_600_000), // no agent sends heartbeats here
    });
    await insertGroupComponents(api.database.db, id);
    nodes.push(id);
  }
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

const press = (name: string) => tab.page.getByRole('button', { name, exact: true }).click();
const shows = (text: string | RegExp) => tab.page.getByText(text).first().waitFor();

async function choose(label: string, option: string | RegExp): Promise<void> {
  await tab.page.getByLabel(label, { exact: true }).first().click();
  await tab.page.getByRole('option', { name: option }).click();
}

async function fill(texts: Record<string, string>): Promise<void> {
  for (const [label, text] of Object.entries(texts))
    await tab.page.getByLabel(new RegExp(`^${label}( \\*)?$`)).fill(text);
}

/** Submits the open dialog, and waits until it has closed. */
async function confirm(name: string, texts: Record<string, string> = { Reason: 'as agreed' }): Promise<void> {
  await fill(texts);
  await tab.page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  await tab.page.getByRole('dialog').waitFor({ state: 'hidden' });
}

longTest('a group is planned with a schedule and an order, created and staged, and shows its readiness', async () => {
  await tab.page.goto(`${url}/groups/new?chain=pair&upgrade=companion-v2`);
  await choose('Add an upgrade', 'execution-v2');
  await press('Move up execution-v2');
  await choose('When a component fails', /^roll back/);
  await choose('Strategy', /^canary/);
  await choose('Canary nodes', 'val-3');
  await tab.page.getByLabel(/^Host by host:/).check();
  await tab.page.getByLabel(/^Stage:/).check();
  await fill({ 'Batches by label': 'zone=eu', 'Not before': '2099-01-05T12:00', Deadline: '2099-01-07T12:00' });
  await fill({ 'Only in these windows': 'sat 02:00-04:00 UTC' });
  await press('Show the plan');
  await shows('Windows or freezes keep execution from starting before the deadline');
  expect(await pageProblems(tab, 'new-group')).toEqual([]);
  await press('Create the group');
  await press('Stage');
  await confirm('Stage');
  const { db, pool } = api.database;
  const rollouts = await db.selectFrom('rollouts').selectAll().orderBy('component_index').execute();
  const each = {
    status: 'pending',
    stage: true,
    windows: [{ weekly: [{ days: ['sat'] }] }],
    batch_order: { canary_node_ids: [nodes[3]], batches: [{ selector: { labels: { zone: 'eu' } } }] },
  };
  expect(rollouts).toMatchObject(GROUP_BINARIES.map((binary_name) => ({ binary_name, ...each })));
  const answer = `update rollout_nodes set stage_state = case when node_id = $1 and rollout_id = $2 then 'not_ready' else 'staged' end`;
  await pool.query(answer, [nodes[0], rollouts[1]?.id]);
  await shows('staged on 3 of 4, 1 not ready');
  await shows(/^host by host:/);
  expect(await pageProblems(tab, 'staged-group', ['dark', 'phone'])).toEqual([]);
});

it('a node is held, pinned and released', async () => {
  const holds = () =>
    api.database.db.selectFrom('node_holds').select(['kind', 'binary_name', 'version']).orderBy('kind').execute();
  await tab.page.goto(`${url}/nodes/${nodes[1]}`);
  await press('Hold val-1');
  await confirm('Hold');
  await press('Pin');
  await tab.page.getByRole('dialog').getByLabel('Component').selectOption('execution');
  await confirm('Pin');
  expect(await holds()).toEqual([
    { kind: 'hold', binary_name: '', version: null },
    { kind: 'pin', binary_name: 'execution', version: 'v1.0.0' },
  ]);
  await shows(/execution pinned to v1.0.0/);
  expect(await pageProblems(tab, 'held-node', ['light', 'phone'])).toEqual([]);
  await press('Release');
  await confirm('Release');
  expect(await holds()).toEqual([]);
});

longTest('a freeze is created, edited and deleted, but never overwritten unseen', async () => {
  const path = '/policies/freeze/payout';
  const spec = async () => (await api.call<{ spec: object }>('GET', path)).body.spec;
  const freeze = { Name: 'payout', Message: 'Payout day', Reason: 'as agreed', Chains: 'pair' };
  const period = { 'From, local time': '2099-01-01T00:00', 'Until, local time': '2099-01-02T00:00' };
  await tab.page.goto(`${url}/policies`);
  await press('New freeze');
  await fill({ ...freeze, ...period });
  expect(await pageProblems(tab, 'new-freeze')).toEqual([]);
  await confirm('Create');
  await press('Edit freeze/payout');
  await confirm('Save', { Labels: 'zone=eu', Reason: 'only Europe pays' });
  expect(await spec()).toMatchObject({ reason: 'Payout day', scope: { chains: ['pair'], labels: { zone: 'eu' } } });
  await shows('with zone eu');
  expect(await pageProblems(tab, 'edited-policies', ['dark', 'phone'])).toEqual([]);

  await press('New freeze');
  await fill({ ...freeze, ...period });
  await press('Create');
  await shows('A freeze named payout exists.');
  await press('Close');
  await press('Delete freeze/payout');
  await api.call('PUT', path, { spec: { ...(await spec()), reason: 'Moved' } });
  await press('Delete');
  await shows('key:test has changed this policy.');
  await press('Review changes');
  await shows('Moved');
  await press('Delete freeze/payout');
  await confirm('Delete', {});
  expect((await api.call('GET', path)).status).toBe(404);
});

it('a manifest is added to a chain', async () => {
  await tab.page.goto(`${url}/chains/pair`);
  await press('Add a manifest');
  await confirm('Add', { 'Upgrade ID': 'execution-v3', Manifest: manifest('execution', 'v3'), Reason: 'released' });
  await tab.page.getByRole('link', { name: 'Plan a rollout of execution-v3' }).waitFor();
});

it('a notification channel is tested, and its dead letters are retried', async () => {
  const { pool } = api.database;
  await pool.query(`
    insert into notification_channels (name, type, filter, failing_since, last_error)
      values ('desk', 'slack', '{"events": null, "chains": null, "min_severity": "info", "max_per_minute": null}', now(), 'HTTP 500');
    insert into notification_deliveries (channel, status, event_seq) values ('desk', 'dead', 1)`);
  await tab.page.goto(`${url}/notifications`);
  await shows('HTTP 500');
  expect(await pageProblems(tab, 'notifications')).toEqual([]);
  await press('Retry desk');
  await confirm('Retry', {});
  await press('Test desk');
  await confirm('Test', {});
  const { rows } = await pool.query('select status, ordered_by from notification_deliveries');
  expect(rows).toEqual(Array(2).fill({ status: 'due', ordered_by: 'key:test' }));
});
