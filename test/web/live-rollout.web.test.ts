import { resolve } from 'node:path';
import { ReconcilerRunner } from '@hoodcloud/controlplane/app/reconciler-runner';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { eventRelay } from '@hoodcloud/controlplane/events/event-relay';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { GroupLab, type GroupScene } from '@hoodcloud/testkit/group-lab';
import { longTest } from '@hoodcloud/testkit/long-test';
import { RolloutLab, type ScriptedAnswer } from '@hoodcloud/testkit/rollout-lab';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { DESKTOP, openBrowser, type SignedIn, signIn } from './browser.ts';
import { pageProblems } from './page-problems.ts';

/** Whole rollouts controlled from a browser: real API, Temporal, worker and database, with scripted agents. */

const DASHBOARD = resolve(import.meta.dirname, '../../dist/dashboard');
const SOON = 60_000;
const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

let lab: RolloutLab;
let api: ApiFixture;
let relay: ReconcilerRunner;
let browser: Browser;
let tab: SignedIn;
let url: string;
beforeAll(async () => {
  lab = await RolloutLab.open();
  api = await ApiFixture.create({ database: lab.database, dashboardFolder: DASHBOARD });
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  relay = new ReconcilerRunner({ databaseUrl: lab.database.url, log, reconcilers: [eventRelay(lab.db)] });
  await relay.start();
  browser = await openBrowser();
  tab = await signIn(browser, { url, key: api.key }, { scheme: 'light', size: DESKTOP });
});
afterAll(async () => {
  await browser?.close();
  await relay?.stop();
  await api?.dispose();
  await lab?.close();
});

/** Console errors of one test must not fail the next. */
beforeEach(() => {
  tab.complaints.length = 0;
});

/** Creates a pending rollout over the named nodes. Each agent is silent until the test gives it an answer. */
async function scene(chain: string, names: readonly string[], options: Parameters<typeof insertRollout>[1]) {
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  const answers = new Map<string, ScriptedAnswer>();
  const nameOf = new Map<string, string>();
  for (const name of names) nameOf.set(await insertNode(lab.db, { name, chain_profile_id: chain }), name);
  lab.script.agent = ({ nodeId, operation }) => {
    if (operation !== 'UPGRADE') return { outcome: operation === 'CONFIRM' ? 'completed' : 'rolled_back' };
    return answers.get(nameOf.get(nodeId) ?? '') ?? 'silent';
  };
  const rolloutId = await insertRollout(lab.db, { chain_profile_id: chain, ...options });
  await tab.page.goto(`${url}/rollouts/${rolloutId}`);
  return { rolloutId, answer: (name: string, answer: ScriptedAnswer) => answers.set(name, answer) };
}

const DONE: ScriptedAnswer = { outcome: 'completed' };
const UNDONE: ScriptedAnswer = { outcome: 'rolled_back', error: 'noded ended with exit status 2' };

/** Clicks an action, enters a reason and confirms. */
async function order(page: Page, button: string, why: string): Promise<void> {
  await page.getByRole('button', { name: button, exact: true }).click({ timeout: SOON });
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('textbox').fill(why);
  await dialog.getByRole('button', { name: button.split(' live-')[0] ?? button, exact: true }).click();
  await dialog.waitFor({ state: 'detached', timeout: SOON });
}

/** The node names of the two batches, which are assigned when the rollout starts. */
async function batchesOf(rolloutId: string): Promise<[string[], string[]]> {
  const rows = await lab.db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .select(['n.name', 'rn.batch_index'])
    .where('rn.rollout_id', '=', rolloutId)
    .execute();
  const of = (batch: number) => rows.filter((row) => row.batch_index === batch).map(({ name }) => name);
  return [of(0), of(1)];
}

/** Waits until the text appears, without a reload. */
const says = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor({ timeout: SOON });
/** Waits for a status. An action sent before the page shows a status change would fail its If-Match check. */
const stands = (page: Page, status: string) =>
  page
    .locator('.status')
    .filter({ hasText: new RegExp(`^${status}$`) })
    .first()
    .waitFor({ timeout: SOON });
const rowSays = (page: Page, node: string, text: string) =>
  page.locator('.rows-row').filter({ hasText: node }).getByText(text).first().waitFor({ timeout: SOON });

it('a rollout is started, paused, resumed, retried and rolled back', async () => {
  const { page, complaints } = tab;
  const names = ['live-a', 'live-b', 'live-c', 'live-d'];
  const { rolloutId, answer } = await scene('live-one', names, { batch_size: 2, failure_threshold: 0.2 });
  await order(page, 'Start', 'the fork is tomorrow');
  await says(page, '2 in progress');
  const [[first = '', second = ''], [third = '', fourth = '']] = await batchesOf(rolloutId);
  await rowSays(page, first, 'in progress');
  await rowSays(page, third, 'pending');
  await order(page, 'Pause', 'lunch');
  await says(page, 'Pausing: waiting for 2 nodes in flight to finish.');
  answer(first, DONE);
  answer(second, DONE);
  await stands(page, 'paused');
  await says(page, 'Paused by key:test: lunch');
  await rowSays(page, second, 'succeeded');
  await order(page, 'Resume', 'back again');
  await rowSays(page, third, 'in progress');
  answer(third, UNDONE);
  answer(fourth, DONE);
  await rowSays(page, third, 'rolled back');
  await says(page, /1 of 4 nodes failed, more than the threshold/);
  await stands(page, 'paused');
  answer(third, DONE);
  await order(page, `Retry ${third}`, 'its disk is fixed');
  await rowSays(page, third, 'succeeded');
  await order(page, 'Resume', 'the one that failed is fixed');
  await says(page, '4 of 4 succeeded');
  await stands(page, 'completed');
  await order(page, 'Roll back', 'the new version loses peers');
  await says(page, 'Back on the previous version: 4 nodes.');
  expect((await lab.rollout(rolloutId)).status).toBe('rolled_back');
  const controls = await lab.db
    .selectFrom('rollout_controls')
    .select(['kind', 'reason'])
    .where('rollout_id', '=', rolloutId)
    .orderBy('seq')
    .execute();
  expect(controls.map(({ kind, reason }) => `${kind}: ${reason}`)).toEqual([
    'start: the fork is tomorrow',
    'pause: lunch',
    'resume: back again',
    'retry: its disk is fixed',
    'resume: the one that failed is fixed',
    'rollback: the new version loses peers',
  ]);
  expect(complaints).toEqual([]);
});

longTest('canaries are approved, a node is skipped, the threshold is ignored and the rollout is canceled', async () => {
  const { page, complaints } = tab;
  const names = ['live-k', 'live-l', 'live-m', 'live-n'];
  const { rolloutId, answer } = await scene('live-two', names, {
    strategy: 'canary',
    canary_size: 1,
    batch_size: 1,
    migration_type: 'breaking',
  });
  for (const name of names) answer(name, DONE);
  await order(page, 'Start', 'the chain breaks its state');
  await says(page, 'Breaking migration: an operator must approve the canary batch.');
  const [, [skipped = '']] = await batchesOf(rolloutId);
  await order(page, `Skip ${skipped}`, 'its host is being replaced');
  await rowSays(page, skipped, 'Skipped by key:test: its host is being replaced');
  for (const name of names) answer(name, 'silent');
  await order(page, 'Approve canaries', 'an hour without a complaint');
  await says(page, /1 in progress/);
  await order(page, 'Force', 'the fork is at dawn');
  await says(page, 'The threshold is ignored: the rollout continues regardless of failures.');
  await order(page, 'Cancel rollout', 'the fork was called off');
  for (const name of names) answer(name, DONE);
  await says(page, 'Canceled by key:test: the fork was called off');
  await lab.until(rolloutId, 'canceled');
  expect(complaints).toEqual([]);
});

longTest('an offline host is skipped, listed at the end, and retried when it reconnects', async () => {
  const { page, complaints } = tab;
  const { rolloutId, answer } = await scene('live-silent', ['live-s', 'live-t'], { batch_size: 2 });
  answer('live-t', DONE);
  await order(page, 'Start', 'a new release');
  await rowSays(page, 'live-t', 'succeeded');
  const { node_id: silent } = await lab.waitFor('the other command', async () => {
    const row = (await lab.rows(rolloutId)).find(({ status }) => status === 'in_progress');
    return lab.commands.some(({ nodeId }) => nodeId === row?.node_id) && row;
  });
  await lab.setSilent(silent, true);
  await page.reload();
  await order(page, 'Skip live-s', 'its host is down');
  await says(page, /1 skipped node still needs the upgrade: .*live-s/);
  await stands(page, 'completed with problems');
  await lab.setSilent(silent, false);
  answer('live-s', DONE);
  await order(page, 'Retry live-s', 'its host is back');
  await says(page, 'All nodes have finished: 2 succeeded.');
  expect(complaints).toEqual([]);
});

/** Opens the page of a pending group of two components on one node. `answers` scripts the agent per component. */
async function groupScene(): Promise<{ groups: GroupLab; scene: GroupScene; answers: Map<string, ScriptedAnswer> }> {
  const groups = new GroupLab(lab);
  const scene = await groups.scene(1);
  await api.writeConfig(`${scene.chain}/profile.yaml`, TEST_PROFILE.replace('testchain', scene.chain));
  const answers = new Map<string, ScriptedAnswer>();
  lab.script.agent = ({ payload }) => answers.get(payload.binaryName) ?? 'silent';
  await tab.page.goto(`${url}/groups/${scene.groupId}`);
  return { groups, scene, answers };
}

longTest('a group is started, paused, resumed and rolled back', async () => {
  const { page, complaints } = tab;
  const { groups, scene, answers } = await groupScene();
  await order(page, 'Start', 'both clients before the fork');
  await says(page, /execution is being upgraded, component 1 of 2/);
  await order(page, 'Pause', 'lunch');
  answers.set('execution', DONE);
  // The group's own status comes first. Its component shows `paused` earlier.
  await page
    .locator('.status')
    .first()
    .filter({ hasText: /^paused$/ })
    .waitFor({ timeout: SOON });
  await says(page, 'Paused by key:test: lunch');
  await order(page, 'Resume', 'back again');
  await says(page, /The next component waits for these nodes to become healthy/);
  for (const node of scene.nodes) await groups.heartbeat(node);
  await says(page, /companion is being upgraded, component 2 of 2/);
  await order(page, 'Roll back', 'the companion loses its peer');
  answers.set('companion', DONE);
  await says(page, /Every component is back on its previous version/);
  await groups.until(scene.groupId, 'rolled_back');
  expect(complaints).toEqual([]);
});

longTest('the current component of a group is skipped, and the group is canceled', async () => {
  const { page, complaints } = tab;
  const { groups, scene, answers } = await groupScene();
  answers.set('execution', DONE);
  await order(page, 'Start', 'both clients before the fork');
  await says(page, /The next component waits for these nodes to become healthy/);
  await order(page, 'Skip component', 'its metrics are broken, the node signs');
  await says(page, /companion is being upgraded, component 2 of 2/);
  await order(page, 'Cancel group', 'the fork was called off');
  answers.set('companion', DONE);
  await says(page, 'Canceled by key:test: the fork was called off');
  await groups.until(scene.groupId, 'canceled');
  expect(complaints).toEqual([]);
});

longTest('a completed group with a failed node is not shown as a plain success', async () => {
  const { page } = tab;
  const { groups, scene, answers } = await groupScene();
  for (const name of ['execution', 'companion']) answers.set(name, DONE);
  await order(page, 'Start', 'both clients before the fork');
  await says(page, /The next component waits for these nodes to become healthy/);
  for (const node of scene.nodes) await groups.heartbeat(node);
  await groups.until(scene.groupId, 'completed');
  await lab.db
    .updateTable('rollouts')
    .set({ succeeded_nodes: 0, failed_nodes: 1 })
    .where('group_id', '=', scene.groupId)
    .execute();
  await page.reload();
  await stands(page, 'completed with problems');
});

longTest('two people override a freeze from separate browsers, and the rollout continues', async () => {
  const { page, complaints } = tab;
  const { rolloutId, answer } = await scene('live-frozen', ['live-f'], { batch_size: 1 });
  answer('live-f', DONE);
  const spec = { scope: { chains: ['live-frozen'] }, from: '2026-01-01T00:00:00Z', to: '2099-01-01T00:00:00Z' };
  await api.call('PUT', '/policies/freeze/payout', { spec: { ...spec, reason: 'payout week' } });
  await order(page, 'Start', 'the CVE is public');
  await says(page, 'Frozen until 2099-01-01 00:00:00 UTC (freeze/payout): payout week');
  const override = page.getByRole('button', { name: 'Override freeze/payout' });
  expect(await override.isDisabled()).toBe(true); // the key lacks the override scope
  for (const name of ['ann', 'bob']) {
    const key = await createApiKey(lab.db, { name, createdBy: `user:${name}`, scopes: ['override'] });
    const other = await signIn(browser, { url, key: key.key }, { scheme: 'light', size: DESKTOP });
    await other.page.goto(`${url}/rollouts/${rolloutId}`);
    await other.page.getByRole('button', { name: 'Override freeze/payout' }).click({ timeout: SOON });
    const dialog = other.page.getByRole('dialog');
    await says(other.page, name === 'ann' ? /A second person must agree too/ : /1 node blocked by this rule may start/);
    await dialog.getByRole('textbox').fill(`${name} knows the fix`);
    await dialog.getByRole('button', { name: 'Override', exact: true }).click();
    await dialog.waitFor({ state: 'detached', timeout: SOON });
    if (name === 'ann') {
      await says(other.page, 'You have agreed. A second person must also agree.');
      await says(page, /1 of 2 people agreed \(key:ann\)/);
    }
    await other.close();
  }
  await stands(page, 'completed');
  await says(page, /bob knows the fix/);
  expect((await lab.rollout(rolloutId)).status).toBe('completed');
  expect(complaints).toEqual([]);
});

it('the rollback of a breaking upgrade shows its plan, and waits until the risk is accepted', async () => {
  const { page } = tab;
  const breaking = { migration_type: 'breaking', recovery_plan: 'Restore the <b>snapshot</b>.' } as const;
  const { rolloutId, answer } = await scene('migrated', ['migrated-1'], {
    ...breaking,
    status: 'completed',
    targets_resolved_at: new Date(),
    succeeded_nodes: 1,
    total_nodes: 1,
  });
  const node = await lab.db.selectFrom('nodes').select('id').where('name', '=', 'migrated-1').executeTakeFirstOrThrow();
  await insertRolloutNode(lab.db, rolloutId, node.id, {
    status: 'succeeded',
    attempt_count: 1,
    previous_version: 'v1.0.0',
    previous_checksum: checksumOf('a'),
  });
  answer('migrated-1', DONE);
  await page.reload();
  await page.getByRole('button', { name: 'Roll back' }).click({ timeout: SOON });
  const dialog = page.getByRole('dialog');
  await dialog.getByText('migrated-1 → v1.0.0: There is no checkpoint.').waitFor();
  expect(await dialog.textContent()).toContain(breaking.recovery_plan);
  await dialog.getByRole('textbox').fill('slow answers');
  expect(await pageProblems(tab, 'rollback-plan')).toEqual([]);
  expect(await dialog.locator('form:invalid').count()).toBe(1);
  await dialog.getByRole('checkbox', { name: 'I accept this risk' }).check();
  await dialog.getByRole('button', { name: 'Roll back' }).click();
  await lab.until(rolloutId, 'rolled_back');
});
