import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { noteAutomatic } from '@hoodcloud/controlplane/upcoming/store/entries';
import { recordSourcePoll } from '@hoodcloud/controlplane/upcoming/store/source-status';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { checksumOf } from '@hoodcloud/testkit/rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { announceBy, draftOf, insertExampleCalendar, insertTimedFork } from './example-calendar.ts';
import { pageProblems } from './page-problems.ts';

let api: ApiFixture;
let browser: Browser;
let tab: SignedIn;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  await insertExampleCalendar(api);
  await publishEvents(api.database.db);
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

const button = (name: string) => tab.page.getByRole('button', { name, exact: true });
const link = (name: string) => tab.page.getByRole('link', { name, exact: true });
const region = (name: string) => tab.page.getByRole('region', { name, exact: true });

async function open(upgrade: string): Promise<void> {
  await link('Upcoming').click();
  await link(upgrade).click();
  await region('Draft').waitFor();
}

async function confirm(action: string): Promise<void> {
  const dialog = tab.page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('checked');
  await dialog.getByRole('button', { name: action, exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
}

async function shown(): Promise<UpcomingUpgradeView> {
  return (await api.call<UpcomingUpgradeView>('GET', `/upcoming-upgrades/${tab.page.url().split('/').at(-1)}`)).body;
}

it('the calendar lists upgrades soonest first with estimate and readiness, and names a failing source', async () => {
  await link('Upcoming').click();
  await expect
    .poll(() => tab.page.locator('.agenda-row').allTextContents())
    .toEqual([
      expect.stringMatching(/in 3 h \d+ min.*cosmoshub-4: v23.*draft ready to adopt/),
      expect.stringMatching(/stride-1: v26.*staged on 5 of 5/),
      expect.stringMatching(/in 1 d 5 h.*dydx-mainnet: v8.0.*no binary yet/),
      expect.stringMatching(/cosmoshub-4: v24.*proposed/),
      expect.stringMatching(/no deadline.*dydx-mainnet: v7.0.7/),
    ]);
  await tab.page.getByText('A source is failing').waitFor();
  await region('Sources').getByText('The registry answered with HTTP 503.').waitFor();
  expect(await pageProblems(tab, 'upcoming')).toEqual([]);
});

it('the feed link opens the feed without another credential', async () => {
  await button('Create a feed link').click();
  const feed = await fetch((await region('Calendar feed').locator('code').textContent()) ?? '');
  expect(await feed.text()).toMatch(/SUMMARY:.*v23/);
});

it('a draft is adopted as a manifest, which leads to its plan, and a policy’s decision is shown', async () => {
  await open('cosmoshub-4: v23');
  await tab.page.getByText('1,940 blocks to go').waitFor();
  await tab.page.getByText('No policy covers this upgrade').waitFor();
  expect(await pageProblems(tab, 'upcoming-upgrade', ['dark', 'desktop'])).toEqual([]);
  await noteAutomatic(api.database.db, (await shown()).id, { policy: 'forks', reason: reason('waiting_for_approval') });
  await button('Adopt the draft').click();
  await tab.page.getByRole('dialog').getByText('Its files are not signed.').waitFor();
  await confirm('Adopt');
  await region('Automatic start')
    .getByText(/forks: .*an operator must approve/)
    .waitFor();
  const { manifests } = await shown();
  expect(manifests).toMatchObject([{ adopted: true }]);
  await link('Plan a rollout').click();
  await button('Show the plan').waitFor();
  expect(new URL(tab.page.url()).searchParams.get('upgrade')).toBe(manifests[0]?.upgrade_id);
});

it('an announced build joins the plan that had no binary, and can be dismissed and restored', async () => {
  const { page, complaints } = tab;
  await link('Upcoming').click();
  await link('Announce an upgrade').click();
  await page.getByLabel('Chain', { exact: true }).selectOption('dydx-mainnet');
  expect(await pageProblems(tab, 'announce', ['light', 'phone'])).toEqual([]);
  await page.getByLabel('Plan name').fill('v8.0');
  await page.getByLabel('Download URL').fill('https://builds.example.org/dydxd');
  await page.getByLabel('SHA-256 checksum').fill('abc');
  await button('Announce').click();
  await page.getByRole('alert').getByText('checksum').waitFor();
  expect(complaints.splice(0)).toEqual([expect.stringContaining('Failed to load resource')]);
  await page.getByLabel('SHA-256 checksum').fill('F'.repeat(64));
  await button('Announce').click();
  await region('Draft').getByText(checksumOf('f')).waitFor();
  expect(await shown()).toMatchObject({ height: 35_602_000, draft: { source: 'api', usable: true } });
  await button('Dismiss').click();
  await confirm('Dismiss');
  expect(await shown()).toMatchObject({ state: 'cancelled', dismissed_by: 'key:test' });
  await button('Restore').click();
  await confirm('Restore');
  expect(await shown()).toMatchObject({ state: 'scheduled' });
});

it('markup, script links and direction overrides from a proposal stay text on every page', async () => {
  const { page } = tab;
  const markup = '<img src=/planted onerror=alert(1)><b id=planted>';
  const notes = `${markup}\n<script>alert(2)</script>\n[click](javascript:alert(3)) \u202egnp.exe ${'w'.repeat(300)}`;
  const name = `${markup}${'n'.repeat(100)}`;
  await announceBy(api, 'cosmoshub-4', 'governance', {
    key: 'proposal/995',
    status: 'proposed',
    plan: name,
    height: 24_917_100,
    title: `${markup} \u202etitle`,
    notes,
    link: 'javascript:alert(4)',
    draft: draftOf('javascript:alert(5)', null),
    problems: [{ code: 'unreadable_info', message: markup, stops: true }],
  });
  await recordSourcePoll(api.database.db, { chain: 'cosmoshub-4', source: 'github', at: new Date(), error: markup });
  await publishEvents(api.database.db);
  const planted = () => page.locator('#planted, main img, main script, a[href^="javascript" i]').count();

  for (const place of ['Overview', 'Upcoming']) {
    await link(place).click();
    await page.getByRole('heading', { level: 1, name: place }).waitFor();
    await link(`cosmoshub-4: ${name}`).waitFor();
    expect(await planted(), place).toBe(0);
  }
  await link(`cosmoshub-4: ${name}`).click();
  const text = (await region('Notes').textContent()) ?? '';
  expect(text).toContain(notes.replace('\u202e', '\\u202e'));
  expect(text).not.toContain('\u202e');
  await region('Draft').getByText(markup).waitFor();
  await region('Sources').getByText(markup).waitFor();
  expect(await planted()).toBe(0);
  expect(await pageProblems(tab, 'upcoming-hostile', ['dark', 'phone'])).toEqual([]);
});

it('a fork by time says how many nodes know it and names the rest', async () => {
  await insertTimedFork(api);
  await tab.page.reload();
  await link('Upcoming').click();
  await tab.page.getByText('Not ready: eth-3 (teku does not know it)').waitFor();
  await link('ethereum: Fulu').click();
  const text = await region('Nodes that are not ready').textContent();
  expect(text).toMatch(/2 of 3 nodes know it[\s\S]*eth-3[\s\S]*teku does not know it/);
  expect(await region('Draft').count()).toBe(0);
  expect(await pageProblems(tab, 'upcoming-timed-fork', ['light', 'desktop'])).toEqual([]);
});
