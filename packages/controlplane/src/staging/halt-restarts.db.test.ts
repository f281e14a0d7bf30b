import { insertPolicy } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { healthFeature } from '../health/health-feature.ts';
import { overrideRule } from '../rollouts/control/rule-overrides.ts';
import { loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { ArmedChain, FORK_HEIGHT } from '../testing/automatic/armed-chain.ts';
import { sourcesOf } from '../testing/automatic/automatic-chain.ts';
import { chainHealth, OLD } from '../testing/health/health-fixture.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

vi.setConfig({ testTimeout: 180_000 });

const HALT = `fork: { halt_height: ${FORK_HEIGHT}, halt_config: { path: /etc/app.toml } }`;

let api: ApiFixture;
let chain: ArmedChain;
let fork: string;
let zero: number;
const sql = (text: string, ...values: unknown[]) => api.database.pool.query(text, values);

beforeAll(async () => {
  api = await ApiFixture.create();
});
beforeEach(async () => {
  await sql('truncate policies, rollouts, upcoming_upgrades cascade');
  chain = await ArmedChain.create(api, { a: {}, b: {} });
  zero = Date.now();
});
afterAll(() => api.dispose());

async function start(): Promise<void> {
  fork = await chain.start('v2.0.0', 'b', HALT);
}
const states = async () => (await chain.rows(fork)).map(({ stage_state }) => stage_state).sort();
const rowThatIs = async (state: string) => (await chain.rows(fork)).find(({ stage_state }) => stage_state === state);
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
const budget = () =>
  insertPolicy(api.database.db, 'disruption_budget', 'one', { scope: { chains: [chain.id] }, max_unavailable: 1 });

/** Stores a validator's heartbeats, in seconds after `zero`, and runs the check at the last one. */
async function reports(nodeId: string, from: number, to: number, { pid = 2, mark = 'S' } = {}): Promise<void> {
  for (let at = from; at <= to; at += 5) {
    const height = 1_000 + at;
    const report = {
      binary_name: 'cometbft',
      active: pid > 0,
      main_pid: pid,
      main_pid_started_at: pid,
      restarts: 0,
      running_checksum: OLD,
    };
    const keys = { identity: 'AA', count: 1 };
    const turns = {
      unit: 'block',
      turns: mark.repeat(50),
      lastTurn: height,
      currentTurn: height + 1,
      missableBlocks: null,
    };
    const signing = {
      ...turns,
      keys,
      signedAs: keys,
      standing: 'active',
      status: mark === 'S' ? 'signing' : 'not_signing',
    };
    await sql(
      'insert into node_heartbeats (node_id, session_id, received_at, components, judged) values ($1, $1, $2, $3, $4)',
      nodeId,
      new Date(zero + at * 1000),
      JSON.stringify([report]),
      { application_health: 'ok', sync_status: 'synced', height, signing },
    );
  }
  const { reconcilers } = healthFeature({ db: api.database.db, log: console }, async () => chainHealth());
  await reconcilers.find(({ name }) => name === 'restart-checks')?.run(new Date(zero + to * 1000));
  await chain.settle();
}

/** @returns the node that is restarted first */
async function startOnRunningNodes(): Promise<string> {
  for (const id of chain.nodes.values()) {
    await sql(
      `insert into agent_sessions (id, node_id, gateway_id, instance_nonce, boot_id, agent_version, hostname, os, arch)
       values ($1, $1, 'g', 'n', 'b', '1', 'h', 'linux', 'amd64')`,
      id,
    );
    await reports(id, -30, -5, { pid: 1 });
  }
  await start();
  zero = Date.now();
  expect(await states()).toEqual(['armed', 'staged']);
  return (await rowThatIs('armed')).node_id;
}

it('a restart waits for a disruption budget until the height is near', async () => {
  await chain.addNode('broken', { state: 'down', node_type: 'full' });
  await budget();
  await start();
  expect([chain.armings, (await rowThatIs('staged'))?.stage_error]).toEqual([[], expect.stringContaining('broken')]);
  await chain.moveTo(FORK_HEIGHT - 500);
  await chain.settle();
  expect(await states()).toEqual(['armed', 'armed']);
});

it.each([
  [
    'held',
    () =>
      sql(
        `insert into node_holds (node_id, kind, actor, reason, expires_at) select unnest($1::uuid[]), 'hold', 'key:test', 'audit', $2`,
        [...chain.nodes.values()],
        inDays(9),
      ),
  ],
  [
    'frozen',
    () => insertPolicy(api.database.db, 'freeze', 'audit', { from: inDays(-1), to: inDays(9), reason: 'audit' }),
  ],
])('a cancel disarms %s nodes at once, and restarts them only near the height', async (_, block) => {
  await start();
  await block();
  await chain.control(fork, 'cancel');
  expect(await states()).toEqual(['staged', 'staged']);
  expect((await rowThatIs('staged')).stage_error).toMatch(/^its halt height is still set.*audit/);
  await chain.moveTo(FORK_HEIGHT - 500);
  await chain.settle();
  expect(await states()).toEqual(['unstaged', 'unstaged']);
});

it('a cancel queues no restart for an offline agent, which would run it whenever it returns', async () => {
  await start();
  await sql(`update nodes set last_heartbeat_at = '2020-01-01' where id = $1`, chain.nodes.get('a'));
  await chain.control(fork, 'cancel');
  expect(await states()).toEqual(['staged', 'unstaged']);
  expect((await rowThatIs('staged')).stage_error).toMatch(/^its halt height is still set.*agent is back/);
});

it('a replacement that is canceled before its agents have answered does not restart them together', async () => {
  await start();
  chain.answers = false;
  await chain.control(await chain.start('v2.0.1', 'c', HALT), 'cancel');
  expect((await sql(`select from agent_commands where operation = 'UNSTAGE'`)).rowCount).toBeLessThan(2);
  chain.answers = true;
  await chain.settle();
  expect(await states()).toEqual(['armed', 'armed']);
});

it.each(['still_on_duty', 'binary_replaced'])('clearing a height is tried again after %s', async (code) => {
  await start();
  chain.unstageRefusal = code;
  await chain.control(fork, 'cancel');
  expect(await states()).toEqual(['not_ready', 'not_ready']);
  chain.unstageRefusal = null;
  await sql(`update rollout_nodes set stage_changed_at = now() - interval '2 minutes'`);
  await chain.settle();
  expect(await states()).toEqual(['unstaged', 'unstaged']);
});

it('a restarted node counts as unavailable, and the next one waits, until it has passed its health check', async () => {
  await budget();
  const first = await startOnRunningNodes();
  await reports(first, 5, 10);
  const { budgets } = await loadRolloutSnapshot(
    api.database.db,
    fork,
    sourcesOf(api).targets.chains,
    new Date(),
    'whole',
  );
  expect([[...budgets[0].groups.values()], await states()]).toMatchObject([[{ unavailable: 1 }], ['armed', 'staged']]);
  await reports(first, 15, 200);
  expect(await states()).toEqual(['armed', 'armed']);
});

it('a node that its agent did not have to restart is not checked', async () => {
  await reports(await startOnRunningNodes(), 5, 5, { pid: 1 });
  expect(await states()).toEqual(['armed', 'armed']);
});

it.each([
  ['no longer signs', { mark: 'M' }, /sign|miss/],
  ['has crashed', { pid: 0 }, /process/],
])('a node that %s holds the others and says why, until it is repaired', async (_, fault, why) => {
  const first = await startOnRunningNodes();
  await reports(first, 5, 200, fault);
  for (const state of ['armed', 'staged']) expect((await rowThatIs(state))?.stage_error).toMatch(why);
  expect(await chain.incidents()).toEqual([expect.stringMatching(why)]);
  await reports(first, 205, 400, { pid: 3 });
  expect(await chain.rows(fork)).toMatchObject(Array(2).fill({ stage_state: 'armed', stage_error: null }));
});

it.each([
  [
    'an override',
    () =>
      overrideRule(api.database.db, sourcesOf(api).targets.chains, {
        rolloutId: fork,
        rule: 'restart-check',
        reason: 'its disk',
        expiresInSeconds: 600,
        actor: 'key:test',
      }),
  ],
  ['the height', () => chain.moveTo(FORK_HEIGHT - 5, 1)],
])('%s ends the wait for a node that has failed its check', async (_, end) => {
  await reports(await startOnRunningNodes(), 5, 200, { mark: 'M' });
  await end();
  await chain.settle();
  expect(await states()).toEqual(['armed', 'armed']);
});
