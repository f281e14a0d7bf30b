import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import { newAgentCredential } from '@hoodcloud/controlplane/nodes/agent-credentials';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { insertArmedFork, insertObservedRollout, swapAtFork } from '@hoodcloud/testkit/rollout-history-rows';
import { insertNode } from '@hoodcloud/testkit/rows';
import { setSigning } from '@hoodcloud/testkit/signing-rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { pageProblems } from './page-problems.ts';
import { screenshot } from './screenshots.ts';

const HEIGHT = 4_181_000;
const signed = (count: number) => 'S'.repeat(count);

let api: ApiFixture;
let db: Database;
let url: string;
let fleet: GatewayFixture;
let browser: Browser;
let tab: SignedIn;
let rolloutId: string;
let canaryId: string;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  db = api.database.db;
  fleet = GatewayFixture.over(api.database);
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  for (const chain of ['cosmoshub', 'hoodi', 'osmosis'])
    await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  rolloutId = await insertObservedRollout(db, 'cosmoshub');
  canaryId = (await db.selectFrom('nodes').select('id').where('name', '=', 'cosmoshub-1').executeTakeFirstOrThrow()).id;
  await db
    .updateTable('nodes')
    .set({ height: HEIGHT + 1, application_health: 'ok', sync_status: 'synced' })
    .execute();
  await setSigning(db, 'cosmoshub-1', { turns: `MMM${signed(20)}P${signed(31)}N${signed(12)}P${signed(9)}` });
  await setSigning(db, 'cosmoshub-2', { turns: `P${signed(25)}MM${signed(37)}N${signed(20)}`, lastTurn: HEIGHT - 2 });
  await setSigning(db, 'cosmoshub-3', { turns: `MM${signed(17)}P${signed(40)}`, lastTurn: HEIGHT - 1 });
  await setSigning(db, 'cosmoshub-4', { turns: `MM${signed(26)}${'M'.repeat(14)}` });
  await setSigning(db, 'cosmoshub-5', { turns: 'MMSSSSSSSS', lastTurn: HEIGHT - 32 });
  await setSigning(db, 'cosmoshub-6', { turns: `${'M'.repeat(27)}${'-'.repeat(73)}`, standing: 'jailed' });
  for (const name of ['hoodi-1', 'hoodi-2']) await insertNode(db, { name, chain_profile_id: 'hoodi' });
  const epochs = { unit: 'epoch', lastTurn: 61_204, missableBlocks: null } as const;
  await setSigning(db, 'hoodi-1', { ...epochs, turns: `FF${signed(30)}` });
  await setSigning(db, 'hoodi-2', { ...epochs, turns: `???${signed(44)}` });
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await fleet?.dispose();
  await api?.dispose();
});

/** Navigates like a link. All nodes but one are marked as seen, so that a slow machine does not turn them silent. */
async function open(path: string, { page } = tab): Promise<void> {
  await api.database.pool.query(`
    update nodes set height_grew_at = now(),
           last_heartbeat_at = now() + interval '1 minute' * case name when 'cosmoshub-5' then -3 else 10 end`);
  await page.evaluate(`history.pushState({}, '', '${path}'); dispatchEvent(new PopStateEvent('popstate'))`);
}

const panel = () => tab.page.getByRole('region', { name: 'Signing', exact: true });
const row = (name: string) => panel().getByRole('listitem').filter({ hasText: name });
const headline = (name: string | RegExp) => panel().getByRole('heading', { name, exact: true }).waitFor();

it('the node page shows signatures, readings, charts, and the log as text', async () => {
  const { page } = tab;
  const { secret, hash } = newAgentCredential();
  await db.insertInto('agent_credentials').values({ node_id: canaryId, secret_hash: hash }).execute();
  const agent = await fleet.agent((await fleet.gateway()).address, secret, {
    capabilities: ['logs'],
    platform: { os: 'linux', arch: 'amd64' },
  });
  await open(`/nodes/${canaryId}`);
  const blocks = Array.from({ length: 49 }, (_, at) => `INF committed state height=${HEIGHT - 48 + at} module=state`);
  const lines = [...blocks, 'INF added peer moniker="<b>bold</b>" module=p2p'];
  agent.send({ case: 'logReport', value: { queryId: (await agent.logQuery()).queryId, lines } });
  expect(await page.getByRole('region', { name: 'Last lines of cometbft' }).textContent()).toBe(lines.join('\n'));
  await headline('This validator is signing');
  await page.getByRole('img', { name: 'Last blocks: 94 signed, 2 proposed, 1 voted nil, 3 missed' }).waitFor();
  expect(await page.locator('.node-figures').textContent()).toMatch(/Lag0 blocks.*Block age\d.*Peers25.*Memory3.0 GB/);
  await page.getByRole('img', { name: 'Peers: between 25 and 40, last 25' }).locator('canvas').waitFor();
  await page.mouse.move(0, 0);
  await screenshot(page, 'signing-node', { whole: false });
  expect(await pageProblems(tab, 'signing-node', ['dark', 'phone'])).toEqual([]);
  agent.close();
  await expect
    .poll(() => db.selectFrom('agent_sessions').select('id').where('ended_at', 'is', null).execute())
    .toEqual([]);
  await page.getByRole('button', { name: 'Refresh' }).click();
  await page.getByText(/read the log on the host/i).waitFor();
});

it('lists validators with trouble first and aligned by height, and grays out one that is offline', async () => {
  await open('/signing');
  await headline('5 of 8 validators signing, 1 jailed, 1 not signing, 1 unknown');
  expect((await panel().getByRole('link').allInnerTexts()).slice(0, 3)).toEqual([
    'cosmoshub-6',
    'cosmoshub-4',
    'cosmoshub-5',
  ]);
  expect(await row('cosmoshub-4').textContent()).toMatch(/Missed: 16 of 100.*Until jailed: 9,484 blocks/);
  const nilVoteOf = async (name: string) => (await row(name).getByTitle('block 4180978: voted nil').boundingBox())?.x;
  expect(await nilVoteOf('cosmoshub-2')).toBe(await nilVoteOf('cosmoshub-1'));
  expect(await row('cosmoshub-5').getByRole('img').getAttribute('data-stale')).toBe('true');
  expect(await pageProblems(tab, 'signing')).toEqual([]);
});

it('the rollout page shows the grids, what each attempt missed, and memory beside unchanged nodes', async () => {
  const missed = json({ attempt: 1, count: 2, unit: 'block', atLeast: false, isFinal: true });
  await db.updateTable('rollout_nodes').set({ missed }).execute();
  await open(`/rollouts/${rolloutId}`);
  await headline(/^3 of 6 validators signing/);
  await tab.page.getByText('missed: 2 blocks').first().waitFor();
  expect(await tab.page.getByRole('table', { name: 'Memory' }).textContent()).toMatch(
    /upgraded 4 nodes2.0 GB3.0 GB.*unchanged 1 node2.0 GB2.0 GB/,
  );
  expect(await pageProblems(tab, 'signing-rollout', ['light', 'phone'])).toEqual([]);
});

it('the fleet shows lag and signing', async () => {
  await db.updateTable('node_heartbeats').set({ lag: 1200 }).where('node_id', '=', canaryId).execute();
  await open('/nodes');
  await tab.page.getByRole('row', { name: /cosmoshub-1 .*signing .*1,200 blocks/ }).waitFor();
  await screenshot(tab.page, 'signing-fleet');
});

it('the fork page is not green while a validator does not sign, nor for signatures from before the halt', async () => {
  const fork = await insertArmedFork(db, 'osmosis', ['validator', 'validator', 'sentry']);
  for (const name of ['osmosis-1', 'osmosis-2']) await setSigning(db, name, { lastTurn: 879 });
  await open(`/rollouts/${fork.rolloutId}`);
  await headline('2 of 2 validators signing');
  await setSigning(db, 'osmosis-2', { lastTurn: 879, turns: 'M'.repeat(12) });
  await tab.page.locator('.fork-verdict[data-tone=bad]').getByText('Validators: 1 not signing.').waitFor();
  await screenshot(tab.page, 'signing-fork');
  await setSigning(db, 'osmosis-2', { lastTurn: 879 });
  await swapAtFork(db, 'osmosis', fork.nodeIds, 40);
  await tab.page.reload();
  await headline('Blocks before the halt');
  expect(await panel().locator('[data-tone=good]').count()).toBe(0);
  await screenshot(tab.page, 'signing-fork-halted');
});

it('follows heartbeats without an event, and stops looking fine when its requests hang', async () => {
  const { key } = await createApiKey(db, { name: 'reader', createdBy: 'test', scopes: ['read'] });
  await tab.close();
  tab = await signIn(browser, { url, key }, { scheme: 'light', size: DESKTOP });
  const { page } = tab;
  await page.clock.install();
  await open(`/nodes/${canaryId}`);
  await page.getByText('reading it requires the operate scope').waitFor();
  await open('/signing?name=cosmoshub-4');
  await headline('0 of 1 validator signing, 1 not signing');
  await setSigning(db, 'cosmoshub-4');
  await headline('1 of 1 validator signing');
  await page.route('**/validators?*', () => undefined);
  await page.clock.fastForward(21_000);
  await headline('When last seen: 1 of 1 validator signing');
  expect(await panel().locator('[data-tone=good], [data-stale=false]').count()).toBe(0);
});
