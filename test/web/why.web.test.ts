import { resolve } from 'node:path';
import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { nextStepOf } from '@hoodcloud/domain/explain/waiting-reasons';
import { byRun } from '@hoodcloud/testkit/full-run';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, it } from 'vitest';
import { localTimes } from '../../packages/cli/src/output/local-time.ts';
import { CASE_KEYS, placeCase, WAITING_CODES } from '../why/place-case.ts';
import { DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';

const DASHBOARD = resolve(import.meta.dirname, '../../dist/dashboard');

let api: ApiFixture;
let browser: Browser;
let tab: SignedIn;
beforeAll(async () => {
  api = await ApiFixture.create({ manifestKeys: CASE_KEYS, dashboardFolder: DASHBOARD, requestsPerMinute: 100_000 });
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await tab?.close();
  await browser?.close();
  await api?.dispose();
});

/** Navigates like a link, without reloading the page. */
const goTo = (path: string) =>
  tab.page.evaluate(`history.pushState({}, '', '${path}'); dispatchEvent(new PopStateEvent('popstate'))`);

/** One component shows every reason, and the db tier checks the text of each. */
const CODES = byRun({ sample: WAITING_CODES.filter((_, index) => index % 6 === 0), full: WAITING_CODES });

it.each(CODES)('the page of a rollout, node or group shows the reason %s', async (code) => {
  const { ask, sentences } = await placeCase(api, code);
  await goTo(pathOf(ask.kind, ask.id));
  const why = tab.page.locator('.content .why').first();
  for (const sentence of sentences) await why.getByText(localTimes(sentence, 'UTC'), { exact: true }).first().waitFor();
  const rollout = ask.kind === 'rollout' ? (await api.call('GET', `/rollouts/${ask.id}`)).body : null;
  const steps = sentences.length === 1 ? [nextStepOf(code, rollout?.legal_controls.includes('rollback'))] : [];
  for (const step of steps) {
    if (step !== null && !step.startsWith('Nothing')) await why.getByText(`What to do: ${step}`).waitFor();
  }
});

it('a row of the rollout says why its node waits', async () => {
  const { rolloutId, sentences } = await placeCase(api, 'batch_waits', '-row');
  await goTo(pathOf('rollout', rolloutId ?? ''));
  await tab.page
    .getByRole('table', { name: 'Nodes of the rollout' })
    .getByText(localTimes(sentences.join(' '), 'UTC'))
    .waitFor();
});
