import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom } from '@hoodcloud/domain/rollout/batching/seeded-random';
import { type TableSizes, tableSizes } from '@hoodcloud/testkit/table-sizes';
import { until } from '@hoodcloud/testkit/until';
import { ROLES } from '../e2e/stack/control-plane.ts';
import { type FaultStand, untilPublished, withFaultStand } from './fault-stand.ts';
import { releaseOf } from './fleet.ts';
import { RoleUsage, type Usage } from './role-usage.ts';
import { STRUCK_AT_RANDOM, Strikes } from './strikes.ts';

const SIZES = { chains: 3, nodes: 6, upgradeMs: 4_000 };
const BATCH = 3;
/** Longest quiet time between two strikes, milliseconds. */
const QUIET_MS = 8_000;
/** An event that has not arrived this long after recovery is lost. Channels back off for up to five minutes. */
const LOST_AFTER_MS = 300_000;
/** A round takes half a minute at least, so there are releases for more of them than there is time for. */
const ROUNDS_A_MINUTE = 4;

export interface SoakOptions {
  readonly minutes: number;
  /** Draws who is killed and when. */
  readonly seed: string;
  /** Defaults to true. Without kills the roles run throughout, so their slopes show leaks. */
  readonly kills?: boolean;
}

/** What a soak has seen. The first three must be 0. */
export interface Soaked extends Usage {
  /** Attempts that were commanded or done more than once. */
  readonly doubleCommands: number;
  /** Events of the outbox that a receiver did not have, of all three. */
  readonly lostEvents: number;
  /** Nodes whose stored state differs from what their agents run. */
  readonly disagreeing: number;
  readonly rollouts: number;
  readonly upgrades: number;
  readonly events: number;
  readonly kills: number;
  readonly peakConnections: number;
  /** When it began, after half of the time, and in the end. */
  readonly tables: { readonly begin: TableSizes; readonly middle: TableSizes; readonly end: TableSizes };
}

/** Runs rollouts on a simulated fleet while roles and stores are killed at random, then checks the result. */
export function soak(options: SoakOptions): Promise<Soaked> {
  const rounds = Math.ceil(options.minutes * ROUNDS_A_MINUTE) + 1;
  return withFaultStand({ ...SIZES, rounds }, (stand) => run(stand, options));
}

async function run(stand: FaultStand, { minutes, seed, kills = true }: SoakOptions): Promise<Soaked> {
  const { db } = stand.plane;
  const began = Date.now();
  const end = began + minutes * 60_000;
  const begin = await tableSizes(db);
  let middle: TableSizes | null = null;
  let peakConnections = 0;
  const usage = new RoleUsage(stand.plane);
  const over = new AbortController();
  const striking = kills ? strikeAtRandom(stand, seed, over.signal) : 0;
  const watching = usage.watch(over.signal, async () => {
    const connections = await stand.stores.countConnections().catch(() => 0); // Postgres is away now and then
    peakConnections = Math.max(peakConnections, connections);
  });
  let round = 0;
  while (Date.now() < end) {
    if (middle === null && Date.now() > (began + end) / 2) middle = await tableSizes(db);
    round += 1;
    const ids = await started(stand, round);
    await untilCompleted(stand, ids);
    console.log(`round ${round}: ${ids.length} rollouts completed`);
  }
  over.abort();
  const [struck] = await Promise.all([striking, watching]);
  await stand.plane.startRoles(...ROLES.filter((role) => !stand.plane.role(role).running));
  await untilPublished(stand.plane.db);
  const lostEvents = await lost(stand);
  const last = await tableSizes(db);
  const tables = { begin, middle: middle ?? last, end: last };
  return { ...(await evaluate(stand, round)), lostEvents, kills: struck, peakConnections, tables, ...usage.seen() };
}

/** The API may be killed at any point, so this continues with the rollouts that were already created. */
async function started({ fleet, plane }: FaultStand, round: number): Promise<string[]> {
  return until(`the rollouts of round ${round} to be started`, async () => {
    const { version } = releaseOf(round);
    const made = await plane.db.selectFrom('rollouts').selectAll().where('target_version', '=', version).execute();
    const without = fleet.chains.filter((chain) => !made.some(({ chain_profile_id }) => chain_profile_id === chain));
    if (without.length > 0) await fleet.startRollouts({ batchSize: BATCH, round, chains: without });
    for (const { id, status } of made) if (status === 'pending') await fleet.start(id);
    const ids = await plane.db.selectFrom('rollouts').select('id').where('target_version', '=', version).execute();
    return ids.length === fleet.chains.length && ids.map(({ id }) => id);
  });
}

async function untilCompleted({ plane }: FaultStand, ids: readonly string[]): Promise<void> {
  await until('the rollouts to complete', async () => {
    const rows = await plane.db
      .selectFrom('rollouts')
      .select(['status', 'status_reason'])
      .where('id', 'in', ids)
      .where('status', '<>', 'completed')
      .execute();
    if (rows.length === 0) return true;
    throw new Error(JSON.stringify(rows));
  });
}

/** @returns how often something was killed */
async function strikeAtRandom({ plane, stores, nats }: FaultStand, seed: string, signal: AbortSignal): Promise<number> {
  const random = seededRandom(`soak ${seed}`);
  const strikes = new Strikes(plane, stores, nats.server);
  let kills = 0;
  while (!signal.aborted) {
    await sleep(random() * QUIET_MS);
    if (signal.aborted) break;
    const name = STRUCK_AT_RANDOM[Math.floor(random() * STRUCK_AT_RANDOM.length)];
    if (name === undefined) throw new Error('there is nobody to strike');
    await strikes.strike(name);
    kills += 1;
  }
  return kills;
}

/** @throws Error when all came, but those of a rollout in another order */
async function lost({ plane, receivers }: FaultStand): Promise<number> {
  const end = Date.now() + LOST_AFTER_MS;
  let missing = await receivers.countMissing(plane.db);
  while (missing > 0 && Date.now() < end) {
    await sleep(1_000);
    missing = await receivers.countMissing(plane.db);
  }
  if (missing === 0) await receivers.compare(plane.db);
  return missing;
}

async function evaluate({ plane, fleet }: FaultStand, rounds: number) {
  const done = fleet.agents.flatMap((agent) => [...agent.done.values()]);
  const doubleCommands = done.filter(({ times, commandIds }) => times > 1 || commandIds.size > 1).length;
  const rows = await until('heartbeats of all', async () => {
    const found = await plane.db.selectFrom('node_components').select(['node_id', 'running_checksum']).execute();
    return found.length === fleet.agents.length && found;
  });
  const states = await plane.db.selectFrom('node_config_state').select(['node_id', 'binary_version']).execute();
  const wanted = releaseOf(rounds);
  const disagreeing = fleet.agents.filter(({ nodeId, running }) => {
    const row = rows.find(({ node_id }) => node_id === nodeId);
    const state = states.find(({ node_id }) => node_id === nodeId);
    return running !== wanted.checksum || row?.running_checksum !== running || state?.binary_version !== wanted.version;
  }).length;
  const { events } = await plane.db
    .selectFrom('events')
    .select((eb) => eb.fn.countAll<number>().as('events'))
    .executeTakeFirstOrThrow();
  const counts = { rollouts: rounds * fleet.chains.length, upgrades: done.length, events: Number(events) };
  return { doubleCommands, disagreeing, ...counts };
}
