import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { insertObservedRollout } from '@hoodcloud/testkit/rollout-history-rows';
import { insertPolicy } from '@hoodcloud/testkit/rows';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARD, DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { pageProblems } from './page-problems.ts';

let api: ApiFixture;
let browser: Browser;
let tab: SignedIn;
beforeAll(async () => {
  api = await ApiFixture.create({ dashboardFolder: DASHBOARD });
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  const { key } = await createApiKey(api.database.db, {
    name: 'ann',
    createdBy: 'user:ann',
    scopes: ['admin', 'override'],
  });
  browser = await openBrowser();
  tab = await signIn(browser, { url, key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await api?.dispose();
});

/** Navigates like a link. The nodes are marked as seen, so that a slow machine does not turn them offline. */
async function open(chain: string, rolloutId: string): Promise<void> {
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  await api.database.db
    .updateTable('nodes')
    .set({ last_heartbeat_at: new Date(Date.now() + 600_000) })
    .execute();
  await tab.page.evaluate(
    `history.pushState({}, '', '/rollouts/${rolloutId}'); dispatchEvent(new PopStateEvent('popstate'))`,
  );
}

async function confirm(button: string): Promise<void> {
  const dialog = tab.page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('as agreed');
  await dialog.getByRole('button', { name: button, exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
}

it("a rollout shows each node's phases and downtime, and the canary beside the rest", async () => {
  const { page } = tab;
  await open('gaia', await insertObservedRollout(api.database.db, 'gaia'));
  const rows = page.getByRole('list', { name: 'Phases of each node' }).getByRole('listitem');
  await rows.first().getByText('(4.0 s from stop to start)').waitFor();
  expect(await rows.first().getByRole('img').getAttribute('aria-label')).toContain(
    'preparing 14 s, stopping 3 s, installing 1 s, starting 10 s, health check 1 min',
  );
  await page
    .getByRole('img', { name: /^Peers over time/ })
    .locator('canvas')
    .waitFor();
  const canary = page
    .getByRole('table')
    .filter({ hasText: 'Median peers' })
    .getByRole('row', { name: /Canary/ });
  expect(await canary.getByRole('cell').allTextContents()).toEqual(['40', '25']);
  expect(await pageProblems(tab, 'rollout-history')).toEqual([]);

  await page.getByLabel('Order of the timeline').selectOption('downtime');
  await rows.first().getByText('(10.0 s from stop to start)').waitFor();
});

it('an override is given for a chosen time, and a waiting node is held and released', async () => {
  const { db } = api.database;
  const times = { from: '2026-01-01T00:00:00Z', to: '2099-01-01T00:00:00Z' };
  await insertPolicy(db, 'freeze', 'payout', { scope: { chains: ['cold'] }, ...times, reason: 'payout week' });
  await open('cold', await insertObservedRollout(db, 'cold'));
  await tab.page.getByRole('button', { name: 'Override freeze/payout' }).click();
  await tab.page.getByLabel('Expires after').selectOption({ label: '15 min' });
  await confirm('Override');
  const { created_at, expires_at } = await db.selectFrom('rule_overrides').selectAll().executeTakeFirstOrThrow();
  expect(Math.round((expires_at.getTime() - created_at.getTime()) / 60_000)).toBe(15);

  for (const action of ['Hold', 'Release']) {
    await tab.page.getByRole('button', { name: `${action} cold-6` }).click();
    await confirm(action);
  }
  await tab.page.getByRole('button', { name: 'Hold cold-6' }).waitFor();
});
