import { setTimeout as sleep } from 'node:timers/promises';
import type { openPool } from '@hoodcloud/controlplane/db/database';
import { runBareWorkflows } from '@hoodcloud/testkit/bare-engine/bare-engine';
import type { MeasuredStores } from '@hoodcloud/testkit/bare-engine/temporal-on-postgres';
import { type ControlPlane, ROLES } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { printFigures } from './figures.ts';
import { cpuSeconds, treeCpuSeconds } from './process-cost.ts';
import { createRollout, onRolloutStand, type RolloutStand, untilCompleted } from './workflows/rollout-stand.ts';
import { type Round, type Size, workflowFigures } from './workflows/workflow-figures.ts';

/**
 * `all_at_once` over a simulated fleet, with all roles and databases on this machine and Temporal on Postgres. Measures
 * the time until every agent has its command and until every node has finished, followed by bare Temporal workflows of
 * the same steps. Also measures a node's cost beyond its idle agent: CPU time, and rows and bytes in Postgres. Every
 * round has fresh stores, warmed up by a small rollout.
 * `npm run bench -- workflows [ROUNDS] [NODES[:ROUNDS]…]`: defaults to 5 rounds of 100 and 1000 nodes and one of 10000.
 */
const ROUNDS = Number(process.argv[2] ?? 5);
const SIZES = process.argv.length > 3 ? process.argv.slice(3) : ['100', '1000', '10000:1'];
/** Bare workflows per round. More would not change the measured rate. */
const MOST_BARE = 500;
const WARM_UP_NODES = 100;
/** Rare enough for two cores to simulate 10,000 hosts too, and within the 30 s after which a node is offline. */
const HEARTBEAT_MS = 24_000;
/** Every agent sends one heartbeat in this time. */
const IDLE_MS = HEARTBEAT_MS;

const programs = await bundlePrograms();
try {
  const sizes: Size[] = [];
  for (const size of SIZES) {
    const [nodes = 0, rounds = ROUNDS] = size.split(':').map(Number);
    sizes.push(await measure(nodes, rounds));
  }
  printFigures(workflowFigures(sizes));
} finally {
  programs.dispose();
}

async function measure(nodes: number, count: number): Promise<Size> {
  const rounds: Round[] = [];
  const options = { programs, nodes, rounds: 2, heartbeatMs: HEARTBEAT_MS, connectsPerSecond: 240 };
  while (rounds.length < count) {
    const round = await onRolloutStand(options, async (stand): Promise<Round> => {
      await warmUp(stand);
      const ours = await upgradeAll({ ...stand, idle: await idleCost(stand.plane, stand.stores) }, nodes, 2);
      return { ours, bare: await atBareRate(stand.stores.temporalAddress, nodes) };
    });
    console.log(`${nodes} nodes, round ${rounds.push(round)}: ${JSON.stringify(round)}`);
  }
  return { nodes, rounds };
}

/** Without it, the first calls of every process would make a small fleet look expensive, and the growth small. */
async function warmUp({ api, pool }: RolloutStand): Promise<void> {
  const { rows } = await pool.query('select id from nodes limit $1', [WARM_UP_NODES]);
  const id = await createRollout(api, 1, { skip_validation: true, node_ids: rows.map((row) => row.id) });
  await api.post(`/rollouts/${id}/start`, {});
  await untilCompleted(pool, id);
}

interface Stand extends RolloutStand {
  /** Cores that the connected fleet takes without a rollout. */
  readonly idle: { readonly roles: number; readonly stores: number };
}

async function idleCost(plane: ControlPlane, stores: MeasuredStores): Promise<Stand['idle']> {
  await sleep(2_000); // the warm-up has settled
  const [roles, ofStores, seconds] = [cpuOfRoles(plane), cpuOfStores(stores), IDLE_MS / 1000];
  await sleep(IDLE_MS);
  const idle = { roles: (cpuOfRoles(plane) - roles) / seconds, stores: (cpuOfStores(stores) - ofStores) / seconds };
  console.log(`cores while idle: ${JSON.stringify(idle)}`);
  return idle;
}

async function atBareRate(temporalAddress: string, nodes: number): Promise<Round['bare']> {
  const count = Math.min(nodes, MOST_BARE);
  const { allCommandedS, allEndedS } = await runBareWorkflows(temporalAddress, count);
  return { allCommandedS: (allCommandedS * nodes) / count, allEndedS: (allEndedS * nodes) / count };
}

async function upgradeAll(
  { plane, stores, pool, api, fleet, idle }: Stand,
  nodes: number,
  round: number,
): Promise<Round['ours']> {
  // A heartbeat that is late on the saturated machine must not take its node out of the round.
  const id = await createRollout(api, round, { skip_validation: true, offline_policy: 'wait' });
  await fleet.takeSamples();
  const [cpuBefore, storesBefore, sizeBefore] = [cpuOfRoles(plane), cpuOfStores(stores), await sizeOf(pool)];
  const began = Date.now();
  await api.post(`/rollouts/${id}/start`, {});
  await untilCompleted(pool, id);
  const allEndedS = (Date.now() - began) / 1000;
  // Each node gets an UPGRADE and a CONFIRM. Only the last UPGRADE matters here.
  const { rows } = await pool.query("select id from agent_commands where rollout_id = $1 and operation = 'UPGRADE'", [
    id,
  ]);
  if (rows.length !== nodes) throw new Error(`${rows.length} of ${nodes} nodes were commanded`);
  const upgrades = new Set(rows.map((row) => row.id));
  const { commandsAt } = await fleet.takeSamples();
  const arrivals = commandsAt.filter(({ commandId }) => upgrades.has(commandId)).map(({ at }) => at);
  const sizeAfter = await sizeOf(pool);
  return {
    allCommandedS: (Math.max(...arrivals) - began) / 1000,
    allEndedS,
    cpuMsPerNode: ((cpuOfRoles(plane) - cpuBefore - idle.roles * allEndedS) * 1000) / nodes,
    storesCpuMsPerNode: ((cpuOfStores(stores) - storesBefore - idle.stores * allEndedS) * 1000) / nodes,
    rowsPerNode: (sizeAfter.rows - sizeBefore.rows) / nodes,
    bytesPerNode: (sizeAfter.bytes - sizeBefore.bytes) / nodes,
  };
}

function cpuOfRoles(plane: ControlPlane): number {
  return ROLES.reduce((sum, role) => sum + cpuSeconds(plane.role(role).pid), 0);
}

/** Postgres, with its connections' processes, and Temporal. */
function cpuOfStores({ pids }: MeasuredStores): number {
  return pids.reduce((sum, pid) => sum + treeCpuSeconds(pid), 0);
}

/** Rows ever inserted, and bytes of all tables and indexes. Heartbeats are excluded: they arrive regardless. */
async function sizeOf(pool: ReturnType<typeof openPool>): Promise<{ rows: number; bytes: number }> {
  const { rows } = await pool.query(
    `select sum(n_tup_ins)::float8 as rows, sum(pg_total_relation_size(relid))::float8 as bytes
       from pg_stat_user_tables where relname <> 'node_heartbeats'`,
  );
  return rows[0];
}
