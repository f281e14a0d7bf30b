import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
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
