import { nextStep } from '@hoodcloud/contracts/http/view-text';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import type { Reconciler } from '../feature/feature.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { ArmedChain, FORK, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { incompleteCancels } from './incomplete-cancels.ts';

vi.setConfig({ testTimeout: 180_000 });

const HALT = `fork: { halt_height: ${FORK_HEIGHT}, halt_config: { path: /etc/app.toml } }`;

let api: ApiFixture;
let chain: ArmedChain;
let loop: Reconciler;
let aheadMs: number;
const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);

beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(async () => {
  await sql('truncate rollouts, upcoming_upgrades, incidents cascade');
  chain = await ArmedChain.create(api, { a: {}, b: {} });
  loop = incompleteCancels(api.database.db);
  aheadMs = 0;
});
afterAll(() => api.dispose());

const heardIn = (name: string, interval: string) =>
  sql('update nodes set last_heartbeat_at = now() + $2::interval where id = $1', chain.nodes.get(name), interval);

/** The open incidents, once the present state has lasted so long. */
async function pages(lastsMs = 60_000): Promise<{ id: string; text: string }[]> {
  await loop.run(new Date(Date.now() + aheadMs));
  aheadMs += lastsMs;
  await loop.run(new Date(Date.now() + aheadMs));
  const { rows } = await sql(`select * from incidents where category = 'cancel_incomplete' and status = 'open'`);
  return rows.map(({ id, severity, summary }) => ({
    id,
    text: `${severity}: ${summary.replaceAll(`.${chain.id}`, '')}`,
  }));
}
const page = (pattern: RegExp) => [{ text: expect.stringMatching(pattern) }];

async function cancelWithout(fork: string, ...offline: string[]): Promise<void> {
  for (const name of offline) await heardIn(name, '-1 hour');
  chain.answers = false;
  await chain.control(fork, 'cancel');
}

async function agentsReturn(): Promise<void> {
  for (const name of chain.nodes.keys()) await heardIn(name, '1 hour');
  chain.answers = true;
  await chain.settle();
}

it.each([
  ['a plan', FORK, /^critical: .*v2\.0\.0.* canceled, but a may still be swapped at height 100000\./],
  ['a halt height', HALT, /^critical: .*, but a may still be swapped at height 100000, and a may still halt /],
])('an offline agent that was armed for %s pages until it is back, even after a dismissal', async (_, lines, text) => {
  await cancelWithout(await chain.start('v2.0.0', 'b', lines), 'a');
  const [{ id }] = (await sql('select id from upcoming_upgrades')).rows;
  expect((await api.call('POST', `/upcoming-upgrades/${id}/dismiss`, {})).status).toBe(200);
  expect(await pages()).toMatchObject(page(text));
  await agentsReturn();
  expect(await pages()).toEqual([]);
});

it('an arming that was never answered counts', async () => {
  chain.answers = false;
  await cancelWithout(await chain.start('v2.0.0', 'b', FORK), 'a');
  expect(await pages()).toMatchObject(page(/but a may still be swapped/));
});

it.each([
  ['a plan pages nobody', FORK, []],
  ['a halt height still pages', HALT, page(/but a may still halt at height 100000/)],
])('a node that a pause had disarmed for %s', async (_, lines, expected) => {
  const fork = await chain.start('v2.0.0', 'b', lines);
  await chain.control(fork, 'pause');
  await cancelWithout(fork, 'a');
  expect(await pages()).toMatchObject(expected);
});

it('a cancel that only waits for its turn pages nobody, but does not end a page either', async () => {
  await cancelWithout(await chain.start('v2.0.0', 'b', HALT));
  expect(await pages()).toEqual([]);
  await heardIn('a', '-1 hour');
  const open = await pages();
  await heardIn('a', '1 hour');
  expect([open.length, await pages()]).toEqual([1, open]);
});

it.each([
  ['pages at once for a node that is still armed', false, 1],
  ['waits for the agent of a node that only has its halt height', true, 0],
])('a control plane that has just returned %s', async (_, wasDisarmed, count) => {
  const fork = await chain.start('v2.0.0', 'b', HALT);
  if (wasDisarmed) await chain.control(fork, 'pause');
  await cancelWithout(fork, 'a');
  onTestFinished(() => sql('delete from gateways').then(() => undefined));
  await sql(
    `insert into gateways (gateway_id, seen_at, agents_back_by) values ('g', now(), now() + interval '1 minute')`,
  );
  expect(await pages(20_000)).toHaveLength(count);
});

it('the status of the rollout names the nodes, until the cancel has reached them', async () => {
  const fork = await chain.start('v2.0.0', 'b', FORK);
  const why = async () => (await api.call('GET', `/rollouts/${fork}`)).body.why;
  await cancelWithout(fork);
  expect(await why()).toMatchObject([
    { sentence: expect.stringMatching(/but a\.\S+, b\.\S+ may still be swapped/) },
    { code: 'canceled_by_operator' },
  ]);
  expect(nextStep(await why())).toContain('hoodctl rollout nodes');
  await agentsReturn();
  expect(await why()).toMatchObject([{ code: 'canceled_by_operator' }]);
});

it('a halt height that its agent refuses to clear pages', async () => {
  const fork = await chain.start('v2.0.0', 'b', HALT);
  chain.unstageRefusal = 'binary_replaced';
  await chain.control(fork, 'cancel');
  expect(await pages()).toMatchObject(page(/but a, b may still halt/));
});

it('a node that has halted pages until it goes on, or another rollout takes it through the fork', async () => {
  await chain.control(await chain.start('v2.0.0', 'b', HALT), 'cancel');
  const a = chain.nodes.get('a');
  const isAt = (height: number) => sql('update nodes set height = $2 where id = $1', a, height);
  await sql('update node_components set halt_height = $2 where node_id = $1', a, FORK_HEIGHT);
  await isAt(FORK_HEIGHT + 1);
  expect(await pages()).toEqual([]);
  await isAt(FORK_HEIGHT - 1);
  expect(await pages()).toMatchObject(page(/but a halted and will stay at height 100000/));
  await chain.start('v2.0.1', 'c', HALT);
  expect(await pages()).toEqual([]);
});

it('a node that swaps after the cancel pages again, until it has another release', async () => {
  const fork = await chain.start('v2.0.0', 'b', FORK);
  await cancelWithout(fork, 'a');
  const [armed] = await pages();
  const runs = (version: string) =>
    sql('update node_config_state set binary_version = $2 where node_id = $1', chain.nodes.get('a'), version);
  await chain.swap(fork, 'a');
  await runs('v2.0.0');
  chain.unstageRefusal = 'already_begun';
  await agentsReturn();
  const swapped = await pages(0);
  const ends = await sql(`select data from events where kind = 'incident_resolved' and subject_id = $1`, armed.id);
  expect(ends.rows).toMatchObject([{ data: { replaced_by: swapped[0].id } }]);
  expect(swapped).toMatchObject(page(/but a swapped to it afterwards/));
  expect(swapped[0].id).not.toBe(armed.id);
  await runs('v1.0.0');
  // A rollback may still be undone.
  expect(await pages(20_000)).toEqual(swapped);
  expect(await pages()).toEqual([]);
});

it('a node that had swapped before the cancel pages nobody', async () => {
  const fork = await chain.start('v2.0.0', 'b', FORK);
  await chain.control(fork, 'pause');
  await chain.swap(fork, 'a');
  await sql(`update node_config_state set binary_version = 'v2.0.0' where node_id = $1`, chain.nodes.get('a'));
  await chain.control(fork, 'cancel');
  expect([(await chain.rows(fork))[0].stage_state, await pages()]).toEqual(['activated', []]);
});

it('a page that a person has resolved returns only for a further node', async () => {
  await cancelWithout(await chain.start('v2.0.0', 'b', FORK), 'a');
  const [{ id }] = await pages();
  await resolveIncident(api.database.db, { id, actor: 'key:test' });
  expect(await pages()).toEqual([]);
  await heardIn('b', '-1 hour');
  expect(await pages()).toMatchObject(page(/but a, b may still be swapped/));
});
