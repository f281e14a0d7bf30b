import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { byRun } from '@hoodcloud/testkit/full-run';
import { longTest } from '@hoodcloud/testkit/long-test';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { ArmedChain, FORK, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

vi.setConfig({ testTimeout: 180_000 });

const MINUTE = 60_000;
const OLD_AGENT = { agent_capabilities: [] };

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(() =>
  api.database.pool.query(`delete from policies; delete from incidents; delete from upcoming_upgrades;
    update rollout_nodes set stage_command_id = null; delete from agent_commands; delete from rollouts`),
);
afterAll(() => api.dispose());

async function armed(nodes: Parameters<typeof ArmedChain.create>[1] = { a: {}, b: {} }) {
  const chain = await ArmedChain.create(api, nodes);
  const fork = await chain.start('v2.0.0', 'b', FORK);
  return { chain, fork };
}

const failing = (version: string, code: string, only?: string) => (staged: string, node: string) =>
  staged === version && node === (only ?? node) ? code : null;
const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);

describe('a replacement', () => {
  it('takes over node by node, and the replaced rollout ends when no node needs it', async () => {
    const { chain } = await armed();
    chain.refusal = failing('v2.0.1', 'checksum_mismatch', 'b');
    const hotfix = await chain.start('v2.0.1', 'c', FORK);
    expect(await chain.summary()).toEqual([
      'v2.0.0 running (yielded): unstaged armed',
      'v2.0.1 running: armed not_ready',
    ]);
    expect(await chain.incidents()).toEqual([
      expect.stringMatching(/^warning: .*b could not stage the release and stays armed with v2.0.0: checksum_mismatch/),
    ]);

    chain.refusal = () => null;
    await chain.control(hotfix, `nodes/${chain.nodes.get('b')}/retry`);
    expect(await chain.summary()).toEqual(['v2.0.0 canceled: skipped skipped', 'v2.0.1 running: armed armed']);
    expect(await chain.incidents()).toEqual([]);
  });

  it('that cannot be staged pages, and leaves the fork and its result to the earlier release', async () => {
    const { chain, fork } = await armed({ a: {} });
    await chain.moveTo(FORK_HEIGHT - 20);
    chain.refusal = failing('v2.0.1', 'download_refused');
    const hotfix = await chain.start('v2.0.1', 'c', FORK);
    expect(await chain.incidents()).toEqual([expect.stringMatching(/^critical: .*stays armed with v2.0.0/)]);

    await chain.moveTo(FORK_HEIGHT - 1);
    await sql(
      `update node_components set halt_height = $1, halt_plan = 'v2' where node_id = $2`,
      FORK_HEIGHT,
      chain.nodes.get('a'),
    );
    await chain.settle();
    expect((await chain.rows(hotfix))[0]).toMatchObject({ attempt_count: 0, offered_at: null });
    await chain.swap(fork, 'a');
    await chain.settle();
    expect(await chain.summary()).toEqual(['v2.0.0 running: in_progress', 'v2.0.1 canceled: skipped']);
    expect((await chain.rows(hotfix))[0]?.status_reason).toBe('crossed_with_earlier_release');
  });

  longTest(
    'that is canceled gives every node back, and one that is never started does not keep the chain',
    async () => {
      const { chain, fork } = await armed();
      chain.refusal = failing('v2.0.1', 'dry_start_failed', 'b');
      await chain.control(await chain.start('v2.0.1', 'c', FORK), 'cancel');
      expect((await chain.summary())[0]).toBe('v2.0.0 running: armed armed');
      expect(await chain.incidents()).toEqual([]);

      await chain.request('v2.0.2', 'd', FORK);
      await chain.swap(fork, 'a');
      await chain.settle();
      expect((await chain.summary()).at(-1)).toBe('v2.0.2 canceled:');
    },
  );

  it('with the same release adds a node that has joined since', async () => {
    const { chain } = await armed({ a: {} });
    await chain.addNode('late');
    await chain.start('v2.0.0', 'b', FORK);
    expect(await chain.summary()).toEqual(['v2.0.0 canceled: skipped', 'v2.0.0 running: armed armed']);
  });

  longTest('that is broken can be replaced in its turn', async () => {
    const { chain } = await armed({ a: {} });
    chain.refusal = failing('v2.0.1', 'checksum_mismatch');
    await chain.start('v2.0.1', 'c', FORK);
    await chain.start('v2.0.2', 'd', FORK);
    expect(await chain.summary()).toEqual([
      'v2.0.0 canceled: skipped',
      'v2.0.1 canceled: skipped',
      'v2.0.2 running: armed',
    ]);
  });

  it('that fails on an agent of 0.2.0, which has dropped its release, has that release armed again', async () => {
    const { chain } = await armed({ a: OLD_AGENT });
    chain.refusal = failing('v2.0.1', 'download_failed');
    const hotfix = await chain.start('v2.0.1', 'c', FORK);
    expect(chain.armings).toEqual(['a v2.0.0', 'a v2.0.0']);
    expect(await chain.summary()).toEqual(['v2.0.0 running (yielded): armed', 'v2.0.1 running: not_ready']);
    expect((await chain.rows(hotfix))[0]?.stage_error_permanent).toBe(true);
  });

  it.each([
    ['another height', 'v2.0.1', 'c', 'fork: { plan: v2, height: 7 }', 'Only a release for the same fork'],
    ['the same release', 'v2.0.0', 'b', FORK, 'It already has this release'],
    ['a later version without its fork', 'v2.0.1', 'c', '', 'must wait for the height too'],
  ])('with %s is refused, and changes nothing', async (_, version, digit, lines, message) => {
    const { chain } = await armed({ a: {} });
    const { status, body } = await chain.request(version, digit, lines);
    expect([status >= 400, JSON.stringify(body)]).toEqual([true, expect.stringContaining(message)]);
    expect(await chain.summary()).toEqual(['v2.0.0 running: armed']);
  });
});

describe('a policy', () => {
  it('replaces a changed draft, and a manifest that is corrected, without disarming', async () => {
    const chain = await ArmedChain.create(api, { a: {} });
    await chain.govern('b');
    await chain.govern('c');
    expect(await chain.summary()).toEqual(['v2.0.0 canceled: skipped', 'v2.0.0 running: armed']);

    chain.refusal = failing('v2.0.1', 'checksum_mismatch');
    await chain.write('v2.0.1', 'd', FORK);
    await chain.settle();
    expect((await chain.summary()).slice(1)).toEqual(['v2.0.0 running (yielded): armed', 'v2.0.1 running: not_ready']);
    expect(await chain.incidents()).toEqual([expect.stringContaining('stays armed with v2.0.0')]);

    chain.refusal = () => null;
    await chain.write('v2.0.1', 'e', FORK);
    await chain.settle();
    expect((await chain.summary()).slice(1)).toEqual([
      'v2.0.0 canceled: skipped',
      'v2.0.1 canceled: skipped',
      'v2.0.1 running: armed',
    ]);
    expect(await chain.incidents()).toEqual([]);
  });

  longTest(
    'does not repeat a replacement that a person canceled, and disarms at once for a plan that has moved',
    async () => {
      const chain = await ArmedChain.create(api, { a: {} });
      await chain.govern('b');
      chain.refusal = failing('v2.0.1', 'checksum_mismatch');
      await chain.write('v2.0.1', 'd', FORK);
      await chain.settle();
      const [first = '', hotfix = ''] = await chain.rolloutIds();
      await chain.control(hotfix, 'cancel');
      expect(await chain.summary()).toEqual(['v2.0.0 running: armed', 'v2.0.1 canceled: skipped']);

      chain.refusal = () => 'download_refused';
      await chain.govern('b', FORK_HEIGHT + 1_000);
      expect((await chain.rows(first))[0]).toMatchObject({ status: 'skipped', stage_state: 'unstaged' });
    },
  );
});

describe('a patch', () => {
  /** Writes what an attempt leaves behind. */
  async function patchNodes(chain: ArmedChain, patch: string): Promise<void> {
    const [checksum, nodeIds] = [checksumOf('e'), [...chain.nodes.values()]];
    await sql(
      `update rollout_nodes set status = 'succeeded', attempt_count = 1, requested_attempt = 1, offered_at = null,
              started_at = now(), ended_at = now(), installed_checksum = $2 where rollout_id = $1`,
      patch,
      checksum,
    );
    await sql(
      'update node_components set installed_checksum = $2, running_checksum = $2 where node_id = any($1)',
      nodeIds,
      checksum,
    );
    await sql(
      `update node_config_state set binary_version = 'v1.0.1', binary_checksum = $2 where node_id = any($1)`,
      nodeIds,
      checksum,
    );
    await chain.settle();
  }

  it('borrows the chain, after which the fork is armed again and rolls back to the patch', async () => {
    const { chain, fork } = await armed({ a: {}, old: OLD_AGENT });
    const patch = await chain.start('v1.0.1', 'e');
    expect(await chain.summary()).toEqual(['v2.0.0 running (yielded): armed armed', 'v1.0.1 running: - -']);
    expect((await chain.request('v1.0.2', 'f')).status).toBe(409);
    expect(await chain.incidents()).toEqual([]);

    chain.armings.length = 0;
    await patchNodes(chain, patch);
    expect(await chain.summary()).toEqual(['v2.0.0 running: armed armed', 'v1.0.1 completed: succeeded succeeded']);
    expect(chain.armings).toEqual(['a v2.0.0', 'old v2.0.0']);
    const previous = { previous_version: 'v1.0.1', previous_installed_checksum: checksumOf('e') };
    expect(await chain.rows(fork)).toMatchObject([previous, previous]);

    await chain.control(patch, 'rollback');
    expect((await chain.summary()).map((line) => line.split(':')[0])).toEqual([
      'v2.0.0 running (yielded)',
      'v1.0.1 running',
    ]);
  });

  it.each(['before', 'after'])('that has ended and is retried %s the fork is armed, is waited for', async (when) => {
    const chain = await ArmedChain.create(api, { a: {} });
    const patch = await chain.start('v1.0.1', 'e');
    await sql(`update rollout_nodes set offered_at = null`);
    await sql(`update rollouts set status = 'completed', ended_at = now(); delete from active_chains`);
    const retry = async () => {
      await sql(
        `update rollout_nodes set status = 'in_progress', attempt_count = 1, requested_attempt = 1 where rollout_id = $1`,
        patch,
      );
      await sql(
        `update nodes set state = 'maintenance', prior_state = 'healthy', maintenance_owner = $1 where chain_profile_id = $2`,
        patch,
        chain.id,
      );
    };
    if (when === 'before') await retry();
    const fork = await chain.start('v2.0.0', 'b', FORK);
    if (when === 'after') await retry();
    expect((await chain.summary())[1]).toBe(`v2.0.0 running: ${when === 'before' ? '-' : 'armed'}`);
    await chain.moveTo(FORK_HEIGHT - 40);
    if (when === 'before')
      expect(await chain.incidents(2 * MINUTE)).toEqual([expect.stringMatching(/^critical: .*another rollout/)]);

    chain.armings.length = 0;
    await sql(`update nodes set state = 'healthy', prior_state = null, maintenance_owner = null`);
    await patchNodes(chain, patch);
    expect(chain.armings).toEqual(['a v2.0.0']);
    expect(await chain.rows(fork)).toMatchObject([{ stage_state: 'armed', previous_version: 'v1.0.1' }]);
  });

  it.each(byRun({ sample: [[['start']]], full: [[[]], [['start']], [['start', 'pause']]] }))(
    'that was left after %j is canceled before the fork',
    async (controls) => {
      const { chain } = await armed({ a: {} });
      const { body } = await chain.request('v1.0.1', 'e');
      for (const control of controls) await chain.control(body.id, control);
      await sql(`update rollout_nodes set offered_at = null`);
      await chain.moveTo(FORK_HEIGHT - 25);
      await chain.settle();
      await sql(`update rollout_nodes set offered_at = null`);
      await chain.settle();
      expect(await chain.summary()).toEqual(['v2.0.0 running: armed', expect.stringMatching(/^v1.0.1 canceled/)]);
    },
  );

  it('is refused close to the height', async () => {
    const { chain } = await armed({ a: {} });
    await chain.moveTo(FORK_HEIGHT - 25);
    expect(await chain.request('v1.0.1', 'e')).toMatchObject({
      status: 409,
      body: { code: 'rollout_active', detail: expect.stringContaining('too close for a patch, with 25 blocks to go') },
    });
  });

  longTest('does not keep the armed release from being replaced', async () => {
    const { chain } = await armed({ a: {} });
    const { body } = await chain.request('v1.0.1', 'e');
    await chain.start('v2.0.1', 'c', FORK);
    await chain.control(body.id, 'cancel');
    expect(await chain.summary()).toEqual(['v2.0.0 canceled: skipped', 'v1.0.1 canceled:', 'v2.0.1 running: armed']);
  });
});

describe('a node that is not ready', () => {
  it('is reported at once when a pause or a cancel has disarmed it, and no longer once it is armed', async () => {
    const { chain, fork } = await armed({ a: {} });
    await chain.control(fork, 'pause');
    expect(await chain.incidents()).toEqual([
      expect.stringMatching(/^warning: .*a will not be swapped while the rollout is paused/),
    ]);
    await chain.control(fork, 'resume');
    expect(await chain.incidents()).toEqual([]);
    await chain.moveTo(FORK_HEIGHT - 80_000, null);
    await chain.control(fork, 'cancel');
    expect(await chain.incidents()).toEqual([expect.stringMatching(/^critical: .*the rollout has ended/)]);
  });

  it('pages minutes before the fork if it is offline, or in no rollout', async () => {
    const { chain } = await armed({ a: {} });
    await chain.addNode('late', { node_type: 'full' });
    await sql(`update nodes set last_heartbeat_at = '2020-01-01' where id = $1`, chain.nodes.get('a'));
    await chain.settle();
    expect(await chain.incidents(10 * MINUTE)).toEqual([]);
    await chain.moveTo(FORK_HEIGHT - 20);
    expect(await chain.incidents(MINUTE)).toEqual([
      expect.stringMatching(/^critical: .*a has an offline agent; late is not in this rollout/),
    ]);
  });

  it('pages minutes before the fork if it is armed but has stopped', async () => {
    const { chain } = await armed({ a: {}, b: {} });
    await chain.moveTo(FORK_HEIGHT - 20);
    expect(await chain.incidents(MINUTE)).toEqual([]);
    await sql('update node_components set active = false where node_id = $1', chain.nodes.get('a'));
    expect(await chain.incidents(MINUTE)).toEqual([expect.stringMatching(/^critical: .*a is not running/)]);
  });
});

describe('a restart for the halt height', () => {
  const HALT = `fork: { halt_height: ${FORK_HEIGHT}, halt_config: { path: /etc/app.toml } }`;
  const voting = (power: number, more: object = {}) => ({
    labels: JSON.stringify({ voting_power: `${power}` }),
    ...more,
  });

  it('waits for the quorum guard, and says so', async () => {
    const nodes = { a: voting(10), b: voting(10), c: voting(10), d: voting(10, { state: 'down' }) };
    const chain = await ArmedChain.create(api, nodes, 'quorum: {}');
    const fork = await chain.start('v2.0.0', 'b', HALT);
    expect(chain.armings.filter((one) => !one.startsWith('d'))).toEqual([]);
    expect((await chain.rows(fork))[0]?.stage_error).toMatch(/^its restart for the halt height waits: .*1\/3/);
    await sql(`update nodes set state = 'healthy' where id = $1`, chain.nodes.get('d'));
    await chain.settle();
    expect((await chain.rows(fork)).slice(0, 3)).toMatchObject(
      Array(3).fill({ stage_state: 'armed', stage_error: null }),
    );
  });

  it('of a lone validator is pointed out by the plan, and does not wait', async () => {
    const chain = await ArmedChain.create(api, { a: voting(10) }, 'quorum: {}');
    await chain.write('v2.0.0', 'b', HALT);
    const request = { chain_profile_id: chain.id, node_type: 'validator', upgrade_id: 'v2.0.0' };
    const plan = await api.call<RolloutPlanView>('POST', '/rollouts/plan', request);
    expect(plan.body.warnings).toContainEqual(expect.stringContaining('makes no blocks while'));
    const fork = await chain.start('v2.0.0', 'b', HALT);
    expect([chain.armings, await chain.incidents()]).toEqual([['a v2.0.0'], []]);
    await chain.control(fork, 'cancel');
    expect((await chain.rows(fork))[0]?.stage_state).toBe('unstaged');
  });
});
