import { appendEvent } from '@hoodcloud/controlplane/events/append-event';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { longTest } from '@hoodcloud/testkit/long-test';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { accessibilityViolations, DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { EXAMPLE_FILES, type ExampleFleet, insertExampleFleet, keepAlive } from './example-fleet.ts';
import { pageProblems } from './page-problems.ts';
import { screenshot, shownScreenshots, storedScreenshots } from './screenshots.ts';

let api: ApiFixture;
let url: string;
let browser: Browser;
let fleet: ExampleFleet;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  fleet = await insertExampleFleet(api.database.db);
  for (const [file, text] of Object.entries(EXAMPLE_FILES)) await api.writeConfig(file, text);
  browser = await openBrowser();
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

const enter = (): Promise<SignedIn> => signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });

/** Every page: its name, its path, and a text that appears only once its data has loaded. */
const PAGES: readonly (readonly [string, () => string, string])[] = [
  ['rollouts', () => '/rollouts', 'Breaking migration: an operator must approve the canary batch.'],
  ['rollout', () => `/rollouts/${fleet.rolloutId}`, 'In progress: 3 nodes (batch 2).'],
  ['fleet', () => '/nodes', 'full-0003'],
  ['node', () => `/nodes/${fleet.failedNodeId}`, 'edited on the host'],
  ['incidents', () => '/incidents', 'Restore the snapshot of last night before you retry.'],
  ['groups', () => '/groups', 'execution is being upgraded, component 1 of 2.'],
  ['approvals', () => '/approvals', 'Breaking migration: an operator must approve the canary batch.'],
  ['policies', () => '/policies', 'frozen now'],
  ['audit', () => '/audit', 'v0.21.0 fixes the halt at block 4,180,000'],
  ['chains', () => '/chains', '4,181,023'],
  ['chain', () => '/chains/celestia-mocha', 'unknown field "colour"'],
  ['add-host', () => '/add-host', 'Create a join command'],
  ['plans', () => '/plans', 'No saved plans.'],
  ['new-plan', () => '/plans/new', 'Show the plan'],
  ['group', () => `/groups/${fleet.groupId}`, 'companion to v2.0.0'],
];

async function open(page: Page, path: string, text: string): Promise<void> {
  await keepAlive(api.database.db);
  await page.goto(`${url}${path}`);
  await page.getByText(text).first().waitFor();
  await page
    .getByRole('status')
    .filter({ hasText: /^live$/ })
    .waitFor();
}

describe('every page', () => {
  let tab: SignedIn;
  beforeAll(async () => {
    tab = await enter();
  });
  afterAll(() => tab?.close());

  // The pages take turns, so that the short run sees each theme and size.
  const turns = PAGES.map(([name, path, text], turn) => ({ name, path, text, turn }));
  it.each(turns)(
    '$name shows its data without accessibility violations, errors or foreign requests',
    async ({ name, path, text, turn }) => {
      await open(tab.page, path(), text);
      const sample = [turn % 2 === 0 ? 'light' : 'dark', turn % 3 === 0 ? 'phone' : 'desktop'] as const;
      expect(await pageProblems(tab, name, sample)).toEqual([]);
      expect(await tab.page.title()).not.toBe('hoodcloud rollout');
    },
  );
});

it('a wrong key is rejected with a message and is not stored', async () => {
  const page = await browser.newPage();
  await page.goto(`${url}/rollouts`);
  await page.getByLabel('API key').fill('hc_wrong.key');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('alert').waitFor();
  expect(await accessibilityViolations(page)).toEqual([]);
  await screenshot(page, 'sign-in-light-desktop', { whole: false });
  expect(await page.evaluate('sessionStorage.length + localStorage.length + document.cookie.length')).toBe(0);
  await page.close();
});

longTest('a list renders only the visible rows and loads more on scrolling', async () => {
  const { page, close } = await enter();
  await open(page, '/nodes', 'full-0003');
  const rows = page.getByRole('table', { name: 'nodes' });
  expect(await rows.locator('.rows-row').count()).toBeLessThan(60);
  await rows.locator('.rows-scroll').focus();
  await expect
    .poll(async () => {
      await page.keyboard.press('End');
      return page.getByText('validator-24').count();
    })
    .toBe(1);
  await page.getByLabel('Name').fill('validator-2');
  await expect.poll(() => rows.getAttribute('aria-rowcount')).toBe('6'); // 20 to 24 and the head
  await close();
});

it('a pause is explained, confirmed by keyboard alone, and stored with reason and actor', async () => {
  const { page, complaints, close } = await enter();
  await open(page, `/rollouts/${fleet.rolloutId}`, 'validator-01');
  await page.getByRole('button', { name: 'Pause', exact: true }).focus();
  await page.keyboard.press('Enter');
  const dialog = page.getByRole('dialog');
  await dialog.getByText('3 nodes in progress will finish').waitFor();
  expect(await accessibilityViolations(page)).toEqual([]);
  await screenshot(page, 'pause-light-desktop', { whole: false });
  await page.keyboard.type('the disk alarm of validator-09');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await dialog.waitFor({ state: 'detached' });
  const stored = await api.database.db.selectFrom('rollout_controls').select(['kind', 'actor', 'reason']).execute();
  expect(stored).toEqual([{ kind: 'pause', actor: 'key:test', reason: 'the disk alarm of validator-09' }]);
  expect(complaints).toEqual([]);
  await close();
});

it('events appear without a reload', async () => {
  const { page, close } = await enter();
  await open(page, `/rollouts/${fleet.rolloutId}`, 'validator-01');
  const { db } = api.database;
  await db
    .updateTable('rollout_nodes')
    .set({ upgrade_phase: 'ROLLBACKING', phase_changed_at: new Date() })
    .where('node_id', '=', fleet.nodeId)
    .execute();
  await appendEvent(db, {
    kind: 'node_upgrade_phase_changed',
    subjectType: 'rollout',
    subjectId: fleet.rolloutId,
    rolloutId: fleet.rolloutId,
    nodeId: fleet.nodeId,
    actor: 'system:agent',
    data: { from: 'VERIFYING', to: 'ROLLBACKING', phase: 'ROLLBACKING' },
  });
  await publishEvents(db);
  await expect.poll(() => page.getByText('ROLLBACKING').count()).toBe(1);
  await page.getByRole('list', { name: 'Events, newest first' }).getByText('rolling back').first().waitFor();
  await close();
});

it('a lost connection is shown with its time and disables actions', async () => {
  const { page, close } = await enter();
  await open(page, `/rollouts/${fleet.rolloutId}`, 'validator-01');
  await api.app.close();
  await page.getByText(/Connection lost at \d\d:\d\d:\d\d\./).waitFor();
  expect(await page.getByRole('button', { name: 'Cancel rollout' }).isDisabled()).toBe(true);
  expect(await accessibilityViolations(page)).toEqual([]);
  await screenshot(page, 'not-live-light-desktop', { whole: false });
  await close();
});

it('exactly the screenshots that the docs show are committed', () => {
  expect(storedScreenshots(), 'npm run screenshots writes them').toEqual(shownScreenshots());
});
