import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { byRun } from '@hoodcloud/testkit/full-run';
import { longTest } from '@hoodcloud/testkit/long-test';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { writeChain } from './stack/chain-folder.ts';
import { ROLES, type Role } from './stack/control-plane.ts';
import { Stack } from './stack/stack.ts';
import { OwnStores } from './stack/stores.ts';
import type { TinyHost } from './stack/tiny-host.ts';
import { tinyRelease } from './stack/tiny-release.ts';

const CHAIN = 'faulty';
let release = tinyRelease('v1');
let stores: OwnStores;
let stack: Stack;
let hosts: TinyHost[];

beforeAll(async () => {
  stores = await OwnStores.start();
  stack = await Stack.open(stores);
  writeChain(stack.plane.configDir, CHAIN, { known: [release], budgets: { stop_seconds: 600 } });
  hosts = await stack.fleet(CHAIN, 3, release);
}, 600_000);
afterAll(() => stack?.dispose());

/** A fault in the middle of a batch, and the recovery after the host has continued on its own. */
interface Fault {
  readonly strike: () => Promise<unknown>;
  readonly recover: () => Promise<unknown>;
}

const killed = (...roles: Role[]): Fault => ({
  strike: () => stack.plane.killRoles(...roles),
  recover: () => stack.plane.startRoles(...roles),
});

type Faults = readonly [what: string, fault: () => Fault][];

const SMALL_FAULTS: Faults = [
  ['the worker is killed', () => killed('worker')],
  ['the gateway is killed', () => killed('gateway')],
  ['the api is killed', () => killed('api')],
  ['the reconciler is killed', () => killed('reconciler')],
  [
    'every connection to Postgres is cut',
    () => ({
      strike: async () => expect(await stores.cutConnections()).toBeGreaterThanOrEqual(ROLES.length),
      recover: async () => undefined,
    }),
  ],
];
const LARGE_FAULTS: Faults = [
  ['Postgres is killed', () => ({ strike: () => stores.postgres.kill(), recover: () => stores.postgres.start() })],
  ['all four roles are killed', () => killed(...ROLES)],
];
const FAULTS = byRun({ sample: LARGE_FAULTS.slice(-1), full: [...SMALL_FAULTS, ...LARGE_FAULTS] });

/** Kills the host's agent, and spares the test the 30 s until it counts as offline. */
async function silence(host: TinyHost): Promise<void> {
  await host.agent.kill();
  await until('the host to be offline', async () => {
    const last_heartbeat_at = new Date(Date.now() - 60_000);
    await stack.plane.db.updateTable('nodes').set({ last_heartbeat_at }).where('name', '=', host.name).execute();
    return !(await host.view()).online;
  });
}

// Before the faults: for a while after an outage no host counts as offline.
longTest(
  'two hosts go offline in a rollout: it finishes without them, and records the real state of each',
  async () => {
    const [begun, unaware, third] = hosts as [TinyHost, TinyHost, TinyHost];
    const next = tinyRelease('v2');
    const rowOf = async (host: TinyHost) => (await stack.nodesOf(id)).find(({ node_name }) => node_name === host.name);
    const untilRow = (host: TinyHost, code: string) =>
      until(`${host.name} to be ${code}`, async () => (await rowOf(host))?.why[0]?.code === code);
    begun.stopSlowly();
    const id = await stack.create(CHAIN, stack.offer(CHAIN, next), '--strategy', 'all_at_once');
    // As late as possible: the gateway soon drops a frozen agent, and then sends it nothing.
    process.kill(unaware.agent.pid, 'SIGSTOP');
    await stack.plane.hoodctl.does('rollout', 'start', id);
    await until('the node to be stopping', async () => begun.isClosing());
    await until('the command to be sent', async () =>
      (await rowOf(unaware))?.why.some(({ code }) => code === 'command_unacknowledged'),
    );
    await Promise.all([silence(begun), silence(unaware)]);
    begun.stopAtLast();
    for (const host of [begun, unaware]) await stack.plane.hoodctl.does('rollout', 'skip', id, host.name);
    await stack.untilStatus(id, 'completed');
    expect((await rowOf(third))?.status).toBe('succeeded');
    expect(await stack.plane.hoodctl.run('rollout', 'status', id)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('2 skipped nodes still need the upgrade'),
    });

    for (const host of [begun, unaware]) host.agent.start();
    await untilRow(unaware, 'attempt_not_started');
    expect(unaware.journal('stops')).toEqual([]);
    await stack.plane.hoodctl.does('rollout', 'retry', id, unaware.name);
    await until('all three to succeed', async () => (await stack.rollout(id)).succeeded_nodes === 3);
    expect(hosts.map((host) => host.journal('stops').length)).toEqual([1, 1, 1]);
    await Promise.all(hosts.map((host) => stack.untilKnown(host, next)));
    release = next;
  },
);

it.each(FAULTS)(
  '%s in the middle of a batch: it completes, no node gets two commands, nothing is lost',
  async (_, fault) => {
    const { strike, recover } = fault();
    const next = tinyRelease(`v${Number(release.version.slice(1)) + 1}`);
    const before = hosts.map(historyOf);
    for (const host of hosts) host.stopSlowly();
    const flags = ['--strategy', 'rolling', '--batch-size', '2', '--start'];
    const id = await stack.create(CHAIN, stack.offer(CHAIN, next), ...flags);
    const [first, second] = await untilBatchIsStopping(id);
    hostOf(first).stopAtLast();
    const done = await untilSucceeded(id, first);

    await strike();
    for (const host of hosts) host.stopAtLast();
    await until(
      'the second host to go on by itself',
      async () => hostOf(second).journal('starts').at(-1) === `${next.version} runs`,
    );
    await recover();

    await stack.untilStatus(id, 'completed');
    expect(hosts.map(historyOf)).toEqual(
      before.map(({ starts, stops, attempts }) => ({ starts: starts + 1, stops: stops + 1, attempts: attempts + 1 })),
    );
    const rows = await stack.nodesOf(id);
    const ended = rows.map((row) => [row.status, row.attempt_count, row.running_checksum]);
    expect(ended).toEqual(hosts.map(() => ['succeeded', 1, next.checksum]));
    expect(rows.find(({ node_id }) => node_id === first.node_id)?.ended_at).toBe(done.ended_at);
    expect(await upgradeCommandsOf(id)).toEqual(hosts.map(() => 'completed'));
    release = next;
  },
);

function hostOf(row: RolloutNodeView): TinyHost {
  const host = hosts.find(({ name }) => name === row.node_name);
  if (!host) throw new Error(`no host ${row.node_name}`);
  return host;
}

/** The host's own history: the node's journal and the agent's attempt records. */
function historyOf(host: TinyHost): { starts: number; stops: number; attempts: number } {
  const records = readdirSync(join(host.root, 'state', 'attempts')).filter((name) => /^[^.].*\.json$/.test(name));
  return { starts: host.journal('starts').length, stops: host.journal('stops').length, attempts: records.length };
}

/** Waits until both nodes of the first batch are stopping. */
async function untilBatchIsStopping(id: string): Promise<[RolloutNodeView, RolloutNodeView]> {
  return until('both nodes of the first batch to be stopping', async () => {
    const [first, second, ...others] = (await stack.nodesOf(id)).filter((row) => hostOf(row).isClosing());
    return first && second && others.length === 0 ? [first, second] : null;
  });
}

async function untilSucceeded(id: string, { node_id }: RolloutNodeView): Promise<RolloutNodeView> {
  return until('the first node to succeed', async () => {
    const row = (await stack.nodesOf(id)).find((one) => one.node_id === node_id);
    return row?.status === 'succeeded' ? row : null;
  });
}

/** Statuses of all UPGRADE commands that were ever written for a rollout. */
async function upgradeCommandsOf(id: string): Promise<string[]> {
  const commands = await stack.plane.db
    .selectFrom('agent_commands')
    .select('status')
    .where('rollout_id', '=', id)
    .where('operation', '=', 'UPGRADE')
    .execute();
  return commands.map(({ status }) => status);
}
