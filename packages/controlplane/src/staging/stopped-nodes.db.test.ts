import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { forkReadinessText } from '@hoodcloud/contracts/http/view-text';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { loadPrecedents } from '../auto-upgrades/load-history.ts';
import { IS_REPLACED } from '../nodes/down-as.ts';
import { ArmedChain, FORK, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(() =>
  sql(`delete from policies; delete from incidents; delete from upcoming_upgrades; delete from health_validations;
    update rollout_nodes set stage_command_id = null; delete from agent_commands; delete from rollouts`),
);
afterAll(() => api.dispose());

const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);
const detail = async (id: string) => (await api.call<RolloutDetail>('GET', `/rollouts/${id}`)).body;
const succeeded = async (id: string) => (await detail(id)).conditions.find(({ type }) => type === 'Succeeded')?.status;
const signed = (identity: string, status: string) => ({
  signing: JSON.stringify({ status, turns: '', signedAs: { identity, count: 1 } }),
});

/** `a` signs with the key K, and `b` is down. */
async function pair({ crashed = false, key = 'K' as string | null, height = 50 as number | null } = {}) {
  const down = { state: 'down', ...(key && signed(key, 'not_signing')) } as const;
  const chain = await ArmedChain.create(api, { a: signed('K', 'signing'), b: down });
  const [a, b] = chain.nodes.values();
  await sql(
    'update node_components set active = false, crashed = $2, running_checksum = null where node_id = $1',
    b,
    crashed,
  );
  const moveTo = async (block: number) => {
    await chain.moveTo(block);
    await sql('update nodes set height = $2 where id = $1', b, height);
  };
  await moveTo(FORK_HEIGHT - 100);
  const succeed = (rollout: string, node = a, leftStopped = false) =>
    sql(
      `update rollout_nodes set status = 'succeeded', attempt_count = 1, requested_attempt = 1, ended_at = now(),
              left_stopped = $3 where rollout_id = $1 and node_id = $2`,
      rollout,
      node,
      leftStopped,
    );
  const cross = async (fork: string) => {
    await succeed(fork);
    await sql(`update node_config_state set binary_version = 'v2.0.0' where node_id = $1`, a);
    await sql('update node_components set running_checksum = $2 where node_id = $1', a, checksumOf('b'));
    await moveTo(FORK_HEIGHT + 10);
    await chain.settle();
  };
  const rowOfB = async (rollout: string) => (await chain.rows(rollout))[1];
  return { chain, a, b, succeed, cross, rowOfB };
}

async function crossed() {
  const scene = await pair();
  const fork = await scene.chain.start('v2.0.0', 'b', FORK);
  await scene.cross(fork);
  return { ...scene, fork };
}

const KEPT = { status: 'skipped', status_reason: 'stopped_before_fork', stage_state: 'armed', attempt_count: 0 };
const OFFERED = { offered_at: expect.any(Date) };

describe('a node that is down through a fork', () => {
  it.each([
    ['a stopped standby', {}],
    ['a failed primary whose key signs elsewhere', { crashed: true }],
    ['a standby that was never seen running', { key: null, height: null }],
  ])('as %s, stays armed, and holds up neither the fork nor the next patch', async (_, layout) => {
    const { chain, cross, rowOfB } = await pair(layout);
    await chain.govern('b');
    const [fork = ''] = await chain.rolloutIds();
    expect.soft((await detail(fork)).fork?.verdict.code).toBe('ready');
    expect.soft(await chain.incidents(300_000)).toEqual([]);

    await cross(fork);
    expect(await rowOfB(fork)).toMatchObject(KEPT);
    const ended = await detail(fork);
    expect(ended).toMatchObject({ status: 'completed', fork: { verdict: { code: 'continued' } } });
    expect.soft(await succeeded(fork)).toBe('true');
    expect.soft(JSON.stringify(ended.fork?.nodes)).toContain('is armed with the release');
    expect.soft(ended.fork?.verdict.sentence).toContain('except for 1 stopped standby');
    expect.soft(forkReadinessText(ended.fork), 'it has not crossed').toBe('2 of 2 nodes ready');
    expect(ended.status_reason?.sentence).toMatch(/Down since before a fork.*: b\./);
    expect(await chain.incidents(300_000)).toEqual([]);
    expect((await sql('select state from upcoming_upgrades')).rows).toEqual([{ state: 'done' }]);

    const patch = await chain.start('v2.0.1', 'c');
    expect(await chain.rows(patch)).toMatchObject([OFFERED, { status: 'skipped', status_reason: 'fork_not_crossed' }]);
    expect(await rowOfB(fork)).toMatchObject(KEPT);
  });

  it('is waited for while its runtime does not answer, because it may be in its swap', async () => {
    const { chain, b, cross, rowOfB } = await pair({ height: FORK_HEIGHT - 7 });
    const fork = await chain.start('v2.0.0', 'b', FORK);
    await sql('update node_components set health_error = $2 where node_id = $1', b, `${UNREADABLE}Docker is away`);
    await cross(fork);
    expect([(await rowOfB(fork)).status, (await detail(fork)).status]).toEqual(['pending', 'running']);
  });

  it.each(['STAGE', 'UPGRADE'])(
    'is waited for if its last report is from a restart by its agent (%s)',
    async (operation) => {
      const { chain, b, cross, rowOfB } = await pair({ key: 'other' });
      const fork = await chain.start('v2.0.0', 'b', FORK);
      const { id } = await rowOfB(fork);
      await sql(`insert into halt_restarts (rollout_node_id, goal, baseline) values ($1, 'armed', '{}')`, id);
      await sql(
        `insert into agent_commands (node_id, rollout_node_id, attempt_id, operation, payload, workflow_id, deadline_at,
                                   status, outcome, ended_at, result_taken_at)
       values ($1, $2, 'restart', $3, '', '', now(), 'completed', 'completed', now() + interval '1 hour', now())`,
        b,
        id,
        operation,
      );
      await sql('update node_components set updated_at = now() where node_id = $1', b);
      await cross(fork);
      expect([(await rowOfB(fork)).status, await succeeded(fork)]).toEqual(['pending', 'unknown']);

      await sql(`update node_components set updated_at = now() + interval '2 hours' where node_id = $1`, b);
      await chain.settle();
      expect(await rowOfB(fork), 'a later report shows that it stays down').toMatchObject(KEPT);
    },
  );

  it.each([true, false])('is a problem if nothing signs in its place (crashed: %s)', async (crashed) => {
    const { chain, cross, rowOfB } = await pair({ crashed, key: 'other' });
    await chain.govern('b');
    const [fork = ''] = await chain.rolloutIds();
    expect((await detail(fork)).fork?.verdict.code).toBe('not_ready');
    await cross(fork);
    expect(await rowOfB(fork)).toMatchObject(KEPT);
    expect((await detail(fork)).fork?.verdict.code).toBe('own_nodes_broken');
    expect(await succeeded(fork), 'only a node that somebody stopped may stay behind').toBe(String(!crashed));
    expect((await sql('select state from upcoming_upgrades')).rows).not.toEqual([{ state: 'done' }]);
    expect(await chain.incidents(300_000)).toEqual([expect.stringMatching(/^critical: /)]);
  });

  it('is not advised a retry if it was never armed, because that installs the release too early', async () => {
    const { b, fork } = await crossed();
    await sql(`update rollout_nodes set stage_state = 'staging' where node_id = $1`, b);
    await sql(`update nodes set last_heartbeat_at = now() - interval '5 minutes' where id = $1`, b);
    const node = (await detail(fork)).fork?.nodes.find(({ node_id }) => node_id === b);
    expect(node).toMatchObject({ ready: false, detail: expect.stringContaining('It is armed when its agent is back') });
    expect(node.detail).not.toContain('retry');
  });

  it('is armed again before its arming expires, and checked once it has swapped', async () => {
    const { chain, fork, rowOfB } = await crossed();
    chain.armings.length = 0;
    await sql(`update rollout_nodes set stage_changed_at = now() - interval '7 hours'`);
    await chain.settle();
    expect(chain.armings).toEqual(['b v2.0.0']);
    await chain.swap(fork, 'b');
    await chain.settle();
    expect(await rowOfB(fork)).toMatchObject({ ...OFFERED, stage_state: 'activated' });
  });

  it('gets no later release while it catches up, and is upgraded if it halts without swapping', async () => {
    const { chain, b, fork, rowOfB } = await crossed();
    await sql('update node_components set active = true where node_id = $1', b);
    await sql(`update nodes set state = 'syncing' where id = $1`, b);
    expect(await succeeded(fork), 'it runs, and not the release').toBe('false');
    expect(await rowOfB(await chain.start('v2.0.1', 'c'))).toMatchObject({ status_reason: 'fork_not_crossed' });
    await sql('update nodes set height = $2 where id = $1', b, FORK_HEIGHT - 1);
    await sql(`update node_components set halt_height = $2, halt_plan = 'v2' where node_id = $1`, b, FORK_HEIGHT);
    await chain.settle();
    expect(await rowOfB(fork)).toMatchObject(OFFERED);
  });

  it('gets the release at once by a retry, for data that was restored from after the fork', async () => {
    const { chain, b, fork, rowOfB } = await crossed();
    await chain.control(fork, `nodes/${b}/retry`);
    expect(await rowOfB(fork)).toMatchObject(OFFERED);
  });

  it('gets no later release after a skip either, and a retry then arms it again', async () => {
    const { chain, b, cross, rowOfB } = await pair();
    const fork = await chain.start('v2.0.0', 'b', FORK);
    await api.call('POST', `/rollouts/${fork}/nodes/${b}/skip`, { reason: 'a standby' });
    await cross(fork);
    expect(await rowOfB(fork)).toMatchObject({ stage_state: 'unstaged' });
    expect(await rowOfB(await chain.start('v2.0.1', 'c'))).toMatchObject({ status_reason: 'fork_not_crossed' });
    await chain.control(fork, `nodes/${b}/retry`);
    expect(await rowOfB(fork)).toMatchObject(KEPT);
  });

  it('is disarmed and patched like any other once it was taken past the fork by hand', async () => {
    const { chain, fork, rowOfB } = await crossed();
    await chain.moveTo(FORK_HEIGHT + 20);
    expect(await rowOfB(await chain.start('v2.0.1', 'c'))).toMatchObject({ status: 'pending' });
    expect(await rowOfB(fork)).toMatchObject({ stage_state: 'unstaged' });
  });
});

describe('a validator that goes down in its check after a fork', () => {
  it.each([
    ['is a standby if it was stopped and its key signs elsewhere', 'K', false, false],
    ['is a problem if nothing signs in its place', 'other', false, true],
    ['is a standby if it has crashed and its key signs elsewhere', 'K', true, false],
    ['is a problem if it has crashed and nothing signs in its place', 'other', true, true],
  ])('%s', async (_, key, crashed, isProblem) => {
    const { chain, b, cross } = await pair({ key: 'other', crashed });
    await chain.govern('b');
    const [fork = ''] = await chain.rolloutIds();
    expect(await chain.incidents(300_000)).toHaveLength(1);
    await sql(
      `with checked as (
         update rollout_nodes set status = 'validating', stage_state = 'activated', attempt_count = 1, requested_attempt = 1
          where node_id = $1 returning *)
       insert into health_validations (node_id, rollout_id, rollout_node_id, attempt_id, binary_name, expected_checksum,
              health_wait_ms, workflow_id, since)
       select node_id, rollout_id, id, id, 'cometbft', $2, 60000, id, now() from checked`,
      b,
      checksumOf('b'),
    );
    await sql(
      `update nodes set state = 'maintenance', maintenance_owner = $2, signing = $3 where id = $1`,
      b,
      fork,
      signed(key, 'not_signing').signing,
    );
    await cross(fork);
    expect.soft((await detail(fork)).fork?.verdict.code).toBe(isProblem ? 'own_nodes_broken' : 'continued');
    const replaced = await api.database.db
      .selectFrom('nodes as n')
      .select(IS_REPLACED.as('is'))
      .where('id', '=', b)
      .execute();
    expect.soft(replaced).toEqual([{ is: !isProblem }]);
    expect(await chain.incidents(300_000)).toHaveLength(Number(isProblem));
  });
});

describe('a patch', () => {
  it('does not have a stopped node as its only canary, even if that one is named', async () => {
    const { chain, b } = await pair();
    await chain.write('v1.0.1', 'c');
    const request = { chain_profile_id: chain.id, node_type: 'validator', upgrade_id: 'v1.0.1', strategy: 'canary' };
    const { body } = await api.call<RolloutDetail>('POST', '/rollouts', { ...request, canary_node_ids: [b] });
    await chain.control(body.id, 'start');
    expect(await chain.rows(body.id)).toMatchObject([{ batch_index: 0 }, { batch_index: 0 }]);
  });

  it.each([
    [false, expect.any(Number)],
    [true, null],
  ])('counts for other chains only by the nodes that ran it (all stopped: %s)', async (allStopped, completedAt) => {
    const { chain, a, b, succeed } = await pair();
    const patch = await chain.start('v1.0.1', 'c');
    await succeed(patch, a, allStopped);
    await succeed(patch, b, true);
    await chain.settle();
    const upgrade = { binary_name: 'cometbft', version: 'v1.0.1' } as Parameters<typeof loadPrecedents>[1];
    const precedents = await loadPrecedents(api.database.db, upgrade, [chain.id], undefined);
    expect(precedents.get(chain.id)).toEqual({ completedAt, troubled: false });
  });
});

describe('a validator that its upgrade has left down', () => {
  it.each([
    ['for fear of a second signer', { kept_down: 1 }, 'L', null, 'false'],
    ['while its standby signs', { kept_down: 1 }, 'K', null, 'true'],
    ['before it has ever signed, while another node runs with its key', { kept_down: 1 }, null, '0 s', 'true'],
    ['before it has ever signed, while its key is not in use', { kept_down: 1 }, null, '1 minute', 'false'],
    ['because a person had stopped it', {}, 'L', null, 'true'],
    ['because it was disabled and had crashed', { crashed: 1 }, 'L', null, 'false'],
    ['because it was disabled and had crashed, while its standby signs', { crashed: 1 }, 'K', null, 'true'],
    ['because it was disabled and had crashed before it ever signed', { crashed: 1 }, null, null, 'true'],
  ])('%s', async (_, params, key, loadedAgo, expected) => {
    const { chain, a, b, succeed } = await pair({ key });
    await sql(
      `update node_components set local_keys = '{K}', keys_loaded_at = case when node_id = $1 then now() - $3::interval end
        where node_id in ($1, $2)`,
      a,
      b,
      loadedAgo,
    );
    const patch = await chain.start('v1.0.1', 'c');
    await succeed(patch, b, true);
    await sql(
      `update rollout_nodes set status_reason = 'left_stopped', status_reason_params = $2 where node_id = $1`,
      b,
      params,
    );
    await succeed(patch);
    await chain.settle();
    const whileDown = await succeeded(patch);
    await sql('update node_components set active = true where node_id = $1', b);
    const started = await succeeded(patch);
    await sql('update nodes set height_grew_at = now() where id = $1', b);
    await sql('update node_components set active = false where node_id = $1', b);
    expect([whileDown, started, await succeeded(patch)]).toEqual([expected, 'true', 'true']);
  });
});
