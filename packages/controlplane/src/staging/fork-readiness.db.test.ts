import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { loadBudgets } from '../policies/load-budgets.ts';
import { ArmedChain, FORK, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

vi.setConfig({ testTimeout: 180_000 });

const MINUTE = 60_000;

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(() =>
  api.database.pool.query(`delete from incidents; delete from upcoming_upgrades;
    update rollout_nodes set stage_command_id = null; delete from agent_commands; delete from rollouts`),
);
afterAll(() => api.dispose());

const OFFLINE = { last_heartbeat_at: new Date(Date.now() - 10 * MINUTE) };
const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);
const setHeartbeat = (chain: ArmedChain, node: string, fromNow: string) =>
  sql('update nodes set last_heartbeat_at = now() + $2 where id = $1', chain.nodes.get(node), fromNow);
const detail = async (id: string) => (await api.call<RolloutDetail>('GET', `/rollouts/${id}`)).body;
const upcoming = async ({ id }: ArmedChain) =>
  (await api.call<Page<UpcomingUpgradeView>>('GET', `/upcoming-upgrades?chain_profile_id=${id}`)).body.items[0];

describe('a staged binary', () => {
  it('that names another version is armed, but shown as not ready everywhere', async () => {
    const chain = await ArmedChain.create(api, { a: {} });
    chain.findings = () => ({ trialOutput: 'v1\n' });
    const fork = await chain.start('v2.0.0', 'b', FORK);
    const said = expect.stringContaining('is armed, but the staged binary says that it is v1, not v2.0.0');
    expect(await chain.summary()).toEqual(['v2.0.0 running: armed']);
    expect((await detail(fork)).fork?.verdict).toMatchObject({ code: 'not_ready', sentence: said });
    expect(await upcoming(chain)).toMatchObject({ prepared: false, problems: [{ message: said }] });
    await chain.moveTo(FORK_HEIGHT - 20);
    expect(await chain.incidents(MINUTE)).toEqual([said]);
  });

  it('that prints a commit is ready', async () => {
    const chain = await ArmedChain.create(api, { a: {} });
    chain.findings = () => ({ trialOutput: 'HEAD-3f9a1c07\n' });
    expect((await detail(await chain.start('v2.0.0', 'b', FORK))).fork?.verdict.code).toBe('ready');
  });

  it('that already runs is not ready, although an agent of 0.2.0 arms it', async () => {
    const chain = await ArmedChain.create(api, { a: { agent_capabilities: [] } });
    chain.findings = () => ({ installedChecksum: checksumOf('a'), runningChecksum: checksumOf('a') });
    const { fork } = await detail(await chain.start('v2.0.0', 'b', FORK));
    expect(fork?.verdict).toMatchObject({ code: 'not_ready', sentence: expect.stringContaining('already has') });
  });
});

describe('a node that is offline', () => {
  it('is warned of, and armed when it returns', async () => {
    const chain = await ArmedChain.create(api, { a: {}, b: OFFLINE });
    await chain.write('v2.0.0', 'b', FORK);
    const request = { chain_profile_id: chain.id, upgrade_id: 'v2.0.0', offline_policy: 'wait' };
    const { body: plan } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', request);
    expect(plan.warnings).toContainEqual(expect.stringMatching(/^Offline: b.*halts at the height/));

    const fork = await chain.start('v2.0.0', 'b', FORK);
    expect(await chain.summary()).toEqual(['v2.0.0 running: armed -']);
    expect((await detail(fork)).fork?.nodes[0]?.detail).toMatch(/armed when its agent is back.*halts at the height/);
    await setHeartbeat(chain, 'b', '1 hour');
    await chain.settle();
    expect(await chain.summary()).toEqual(['v2.0.0 running: armed armed']);
  });

  it('since the plan was saved does not keep the others from being armed', async () => {
    const chain = await ArmedChain.create(api, { a: {}, b: {} });
    await chain.write('v2.0.0', 'b', FORK);
    const request = { chain_profile_id: chain.id, upgrade_id: 'v2.0.0', offline_policy: 'wait' };
    const { body: saved } = await api.call<{ id: string }>('POST', '/rollout-plans', { request });
    await setHeartbeat(chain, 'b', '-10 minutes');
    expect((await api.call('POST', `/rollout-plans/${saved.id}/start`, {})).status).toBeLessThan(300);
    await sql('delete from rollout_plans');
  });

  it('pages again when the chain has come to the fork without it', async () => {
    const chain = await ArmedChain.create(api, { a: {}, b: OFFLINE });
    await chain.start('v2.0.0', 'b', FORK);
    await chain.moveTo(FORK_HEIGHT - 20);
    expect(await chain.incidents(MINUTE)).toEqual([expect.stringMatching(/^critical: .*is due within 1 h/)]);
    await chain.moveTo(FORK_HEIGHT);
    expect(await chain.incidents(MINUTE)).toEqual([
      expect.stringMatching(
        /^critical: .*has reached .* halt there without its release: b has an offline agent and is not armed/,
      ),
    ]);
    expect((await sql('select from incidents')).rowCount).toBe(2);
  });

  it('is no longer said to halt once only an armed node is left', async () => {
    const chain = await ArmedChain.create(api, { a: {}, b: OFFLINE });
    await chain.start('v2.0.0', 'b', FORK);
    await chain.moveTo(FORK_HEIGHT);
    await setHeartbeat(chain, 'a', '-1 minute');
    expect(await chain.incidents(MINUTE)).toEqual([expect.stringContaining('halt there without its release')]);
    await sql(`update rollout_nodes set stage_state = 'armed', stage_goal = 'armed', stage_changed_at = now()`);
    expect(await chain.incidents(MINUTE)).toEqual([expect.stringMatching(/is due now, .*has an offline agent/)]);
  });
});

it('a retry arms a node that the fork has skipped', async () => {
  const chain = await ArmedChain.create(api, { a: {}, b: { state: 'provisioning' } });
  const fork = await chain.start('v2.0.0', 'b', FORK);
  expect((await detail(fork)).fork?.nodes[0]?.detail).toMatch(/rollout retry.*halts at the height/);
  await sql(`update nodes set state = 'healthy' where id = $1`, chain.nodes.get('b'));
  await chain.control(fork, `nodes/${chain.nodes.get('b')}/retry`);
  expect(await chain.summary()).toEqual(['v2.0.0 running: armed armed']);
});

describe('a replaced release', () => {
  it('is not the version of the upgrade, and is reported on a node that its replacement skips', async () => {
    const chain = await ArmedChain.create(api, { a: {}, b: {} });
    await chain.start('v2.0.0', 'b', FORK);
    await sql(`update nodes set state = 'provisioning' where id = $1`, chain.nodes.get('b'));
    await chain.start('v2.0.1', 'c', FORK);
    expect((await upcoming(chain))?.version).toBe('v2.0.1');
    await chain.moveTo(FORK_HEIGHT - 20);
    expect(await chain.incidents(MINUTE)).toEqual([
      expect.stringContaining('b is skipped by this rollout and stays armed with v2.0.0'),
    ]);
  });

  it('ends canceled if its last node is taken over at the height', async () => {
    const chain = await ArmedChain.create(api, { a: {} });
    const first = await chain.start('v2.0.0', 'b', FORK);
    await sql(
      `update rollout_nodes set status = 'skipped', status_reason = 'release_replaced' where rollout_id = $1`,
      first,
    );
    await chain.settle();
    expect(await chain.summary()).toEqual(['v2.0.0 canceled: skipped']);
  });
});

it('the sentry budget does not hold a fork, which halts every sentry', async () => {
  const sentry = { node_type: 'sentry' };
  const chain = await ArmedChain.create(api, { a: sentry, b: { ...sentry, ...OFFLINE } });
  const fork = { chain_profile_id: chain.id, node_type: '*', activation: 'plan', direction: 'upgrade' } as const;
  const names = async (rollout: Parameters<typeof loadBudgets>[1]) =>
    (await loadBudgets(api.database.db, rollout, new Date())).map(({ name }) => name);
  expect([await names(fork), await names({ ...fork, activation: 'rollout' })]).toEqual([[], ['half-of-the-sentries']]);
});
