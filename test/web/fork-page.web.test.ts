import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import type { Database } from '@hoodcloud/controlplane/db/database';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { insertArmedFork, swapAtFork } from '@hoodcloud/testkit/rollout-history-rows';
import { insertNode } from '@hoodcloud/testkit/rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARD, openBrowser, PHONE, type SignedIn, signIn } from './browser.ts';
import { announceBy } from './example-calendar.ts';
import { pageProblems } from './page-problems.ts';
import { screenshot, TAKES_SCREENSHOTS } from './screenshots.ts';

const LAPTOP = { width: 1366, height: 700 };

let api: ApiFixture;
let db: Database;
let browser: Browser;
let tab: SignedIn;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  db = api.database.db;
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  const { key } = await createApiKey(db, { name: 'ann', createdBy: 'user:ann', scopes: ['admin'] });
  browser = await openBrowser();
  tab = await signIn(browser, { url, key }, { scheme: 'light', size: LAPTOP });
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

/** Navigates like a link. Nodes and chain are marked as seen, so that a slow machine does not turn them silent. */
async function open(chain: string, rolloutId: string): Promise<void> {
  const later = new Date(Date.now() + 600_000);
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  await db.updateTable('nodes').set({ last_heartbeat_at: later }).where('last_heartbeat_at', 'is not', null).execute();
  await tab.page.evaluate(
    `history.pushState({}, '', '/rollouts/${rolloutId}'); dispatchEvent(new PopStateEvent('popstate'))`,
  );
  await tab.page.getByRole('heading', { name: `${chain}: cometbft v1.0.0 → v2.0.0` }).waitFor();
}

/** Waits for the headline. @returns its colour */
async function toneOf(headline: string): Promise<string | null> {
  const heading = tab.page.getByRole('heading', { name: headline, exact: true });
  return tab.page.locator('.fork-verdict').filter({ has: heading }).getAttribute('data-tone');
}

async function rows(): Promise<string[]> {
  const texts = await tab.page.locator('.fork-nodes tbody tr').allInnerTexts();
  return texts.map((text) => text.replace(/\s+/g, ' ').trim());
}

const mainButtons = () => tab.page.locator('main button[data-variant=filled]').allInnerTexts();
const rowsOf = (nodeIds: string[]) => db.updateTable('rollout_nodes').where('node_id', 'in', nodeIds);
const overhang = () => tab.page.evaluate<number>('document.documentElement.scrollHeight - innerHeight');

/** States that differ only in words and colours are checked in every look only for screenshots. */
async function picture(name: string): Promise<void> {
  if (TAKES_SCREENSHOTS) expect(await pageProblems(tab, name)).toEqual([]);
}

it('is not green while the nodes are being armed', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'arming');
  await rowsOf(nodeIds).set({ stage_state: 'staging' }).execute();
  await rowsOf(nodeIds.slice(0, 1)).set({ stage_state: 'staged' }).execute();
  await open('arming', rolloutId);
  expect(await toneOf('0 of 4 nodes ready')).toBe('warn');
  expect(await tab.page.locator('main [data-tone=good]').count()).toBe(0);
  await picture('fork-arming');
});

it('is green when all are armed, on one screen, and warns that a pause disarms', async () => {
  const { page } = tab;
  await open('armed', (await insertArmedFork(db, 'armed')).rolloutId);
  expect(await toneOf('4 of 4 nodes ready')).toBe('good');
  await page.getByText(/in about 1[12] min.*, 120 blocks to go/).waitFor();
  expect(await mainButtons()).toEqual([]);
  expect(await overhang()).toBe(0);
  await picture('fork-ready');

  await page.setViewportSize(PHONE);
  const last = await page.locator('.fork-nodes tbody tr').last().boundingBox();
  expect((last?.y ?? Number.NaN) + (last?.height ?? 0)).toBeLessThan(PHONE.height);
  await page.setViewportSize(LAPTOP);

  await page.getByRole('button', { name: 'Pause and disarm' }).click();
  await page.getByText('A pause disarms the nodes. 4 nodes will stop at height 1,000 on the old binary').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Show progress, events and settings' }).click();
  await page.getByRole('heading', { name: 'Events' }).waitFor();
});

it('a paused fork is not ready, and its main button arms it again', async () => {
  const { rolloutId } = await insertArmedFork(db, 'paused');
  await db.updateTable('rollouts').set({ status: 'paused' }).where('id', '=', rolloutId).execute();
  await open('paused', rolloutId);
  expect(await toneOf('0 of 4 nodes ready')).toBe('warn');
  expect(await mainButtons()).toEqual(['Resume and arm']);
  await picture('fork-paused');
});

it('lists a validator that the rollout leaves out before the armed nodes', async () => {
  const { rolloutId } = await insertArmedFork(db, 'gaia', ['sentry', 'sentry', 'rpc']);
  await insertNode(db, { name: 'gaia-validator', chain_profile_id: 'gaia', height: 880 });
  await open('gaia', rolloutId);
  expect(await toneOf('3 of 4 nodes ready')).toBe('warn');
  expect((await rows()).slice(0, 2)).toEqual([
    'gaia-validator validator v1.0.0 880 Is not in this rollout.',
    'gaia-1 sentry v1.0.0 880 Is armed and swaps by itself at the height.',
  ]);
  await picture('fork-outside');
});

it('stages a node again, and then follows the swaps and the voting power without a reload', async () => {
  const { page } = tab;
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'hub');
  const third = nodeIds.slice(2, 3);
  await rowsOf(third)
    .set({ stage_state: 'not_ready', stage_error: 'the disk is full', stage_error_permanent: true })
    .execute();
  await open('hub', rolloutId);
  expect(await toneOf('3 of 4 nodes ready')).toBe('warn');
  expect((await rows())[0]).toBe('hub-3 sentry v1.0.0 880 Could not stage the release. the disk is full Stage again');
  expect(await mainButtons()).toEqual(['Stage again']);
  expect(await pageProblems(tab, 'fork-not-ready', ['dark', 'phone'])).toEqual([]);

  await page.getByRole('button', { name: 'Stage again hub-3' }).click();
  // The halt comes now, so that the page reads it when the dialog closes and not after its slower poll.
  await swapAtFork(db, 'hub', nodeIds.toSpliced(2, 1), 41);
  await page.getByRole('dialog').getByLabel('Reason').fill('there is room now');
  await page.getByRole('dialog').getByRole('button', { name: 'Stage again', exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  expect(await toneOf('3 of 4 nodes swapped')).toBe('bad');
  expect(await db.selectFrom('rollout_nodes').select('id').where('stage_error_permanent', '=', true).execute()).toEqual(
    [],
  );

  const justHalted = { height: 1000, height_grew_at: new Date(Date.now() + 600_000) };
  await db.updateTable('nodes').set(justHalted).where('id', 'in', third).execute();
  await rowsOf(third).set({ stage_state: 'activated', stage_error: null }).execute();
  await page.getByText('Has halted and is being swapped.').waitFor();
  expect(await toneOf('3 of 4 nodes swapped')).toBe('busy');
  expect((await rows())[1]).toBe('hub-1 validator v2.0.0 1,000 Runs the new binary.');
  await picture('fork-swapping');

  await swapAtFork(db, 'hub', nodeIds, 58);
  expect(await toneOf('4 of 4 nodes swapped'), 'a halted chain is not green').not.toBe('good');
  await page.getByRole('heading', { name: 'Voting power back: 58 %' }).waitFor();
  expect(await pageProblems(tab, 'fork-halted')).toEqual([]);
});

/** The chain and these nodes of `insertArmedFork` have swapped and gone on. */
async function cross(chain: string, nodeIds: string[]): Promise<void> {
  await swapAtFork(db, chain, nodeIds, 80);
  const moving = { best_height: 1030, grew_at: new Date(Date.now() + 600_000) };
  await db.updateTable('chain_heights').set(moving).where('chain_profile_id', '=', chain).execute();
  await db.updateTable('nodes').set({ height: 1030 }).where('id', 'in', nodeIds).execute();
  await db.updateTable('node_config_state').set({ binary_version: 'v2.0.0' }).where('node_id', 'in', nodeIds).execute();
  await rowsOf(nodeIds).set({ status: 'validating', attempt_count: 1 }).execute();
}

it('is green again when every node has crossed', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'crossed');
  await cross('crossed', nodeIds);
  await open('crossed', rolloutId);
  expect(await toneOf('4 of 4 nodes crossed')).toBe('good');
  await picture('fork-crossed');
});

it('shows why a node failed, with its retry as the main button', async () => {
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'failing');
  await cross('failing', nodeIds.slice(1));
  const error_message = 'the new binary exited with status 1 <b>twice</b>';
  await rowsOf(nodeIds.slice(0, 1)).set({ status: 'failed', attempt_count: 1, error_message }).execute();
  await open('failing', rolloutId);
  expect(await toneOf('3 of 4 nodes crossed')).toBe('bad');
  expect((await rows())[0]).toContain(`Failed its upgrade. ${error_message}`);
  expect(await mainButtons()).toEqual(['Retry']);
  await picture('fork-failed');
});

it('the overview and the calendar are green only while the fork page is', async () => {
  const { page } = tab;
  const { nodeIds } = await insertArmedFork(db, 'agenda', ['validator', 'validator', 'validator']);
  await api.writeConfig('agenda/profile.yaml', TEST_PROFILE.replace('testchain', 'agenda'));
  await db
    .updateTable('nodes')
    .set({ last_heartbeat_at: new Date(Date.now() + 600_000) })
    .where('id', 'in', nodeIds)
    .execute();
  async function expectEntry(text: string, tone: string): Promise<void> {
    await announceBy(api, 'agenda', 'governance', {
      key: 'plan/v2@1000',
      plan: 'v2',
      height: 1000,
      status: 'scheduled',
    });
    for (const path of ['/', '/upcoming']) {
      await page.goto(new URL(path, page.url()).href);
      const entry = page.getByRole('listitem').filter({ has: page.getByText(new RegExp(`^${text}( ·|$)`)) });
      expect(await entry.locator('.pill').getAttribute('data-tone'), path).toBe(tone);
    }
    await page.getByRole('link', { name: 'agenda: v2' }).click();
    expect(await page.locator('.upcoming-upgrade .notice').getAttribute('data-tone')).toBe(tone);
  }
  await rowsOf(nodeIds).set({ stage_state: 'staging' }).execute();
  await expectEntry('staged on 0 of 3', 'warn');
  await rowsOf(nodeIds).set({ stage_state: 'armed' }).execute();
  await expectEntry('staged on 3 of 3', 'good');
  await db.updateTable('nodes').set({ last_heartbeat_at: null }).where('name', '=', 'agenda-2').execute();
  await expectEntry('staged on 3 of 3, but only 2 of 3 ready', 'warn');
});

it('keeps 300 nodes on one screen, with the offline one first and a search for the rest', async () => {
  const types = Array.from({ length: 300 }, (_, index) => (index < 20 ? 'validator' : 'rpc'));
  const { rolloutId } = await insertArmedFork(db, 'large', types);
  await db.updateTable('nodes').set({ last_heartbeat_at: null }).where('name', '=', 'large-299').execute();
  await open('large', rolloutId);
  expect(await toneOf('299 of 300 nodes ready')).toBe('warn');
  const all = await rows();
  expect([all.length, all[0]]).toEqual([300, 'large-299 rpc v1.0.0 880 Has an offline agent.']);
  expect(await overhang()).toBe(0);
  await screenshot(tab.page, 'fork-large');
  await tab.page.getByLabel('Find a node').fill('Validator');
  await expect.poll(async () => (await rows()).length).toBe(20);
});
