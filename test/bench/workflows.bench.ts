import { setTimeout as sleep } from 'node:timers/promises';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { openPool } from '@hoodcloud/controlplane/db/database';
import { runBareWorkflows } from '@hoodcloud/testkit/bare-engine/bare-engine';
import { FleetProcess } from '@hoodcloud/testkit/fleet-simulator/fleet-process';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { ALL_GOOD } from '@hoodcloud/testkit/fleet-simulator/upgrade-script';
import { until } from '@hoodcloud/testkit/until';
import { manifestFor, writeChain, writeManifest } from '../e2e/stack/chain-folder.ts';
import { ControlPlane, ROLES } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { OwnStores } from '../e2e/stack/stores.ts';
import { BINARY, NODE_TYPE } from '../e2e/stack/tiny-host.ts';
import { releaseOf } from '../faults/fleet.ts';
import { OperatorApi } from '../faults/operator-api.ts';
import { printFigures } from './figures.ts';
import { cpuSeconds, treeCpuSeconds } from './process-cost.ts';
import { type Round, type Size, workflowFigures } from './workflows/workflow-figures.ts';

/**
 * `all_at_once` over a simulated fleet, all roles and stores on this machine: until every agent has its command, and until
 * every node has ended; beside bare Temporal workflows with as many steps of the same kinds on the same server, in turns.
 * And what a node costs, beyond what its agent costs while nothing happens: processor time, rows and bytes in Postgres.
 * `npm run bench -- workflows [ROUNDS] [NODES[:ROUNDS]…]`: 5 rounds of 100 and 1000 nodes, and one of 10000, unless said otherwise.
 */
const ROUNDS = Number(process.argv[2] ?? 5);
const SIZES = process.argv.length > 3 ? process.argv.slice(3) : ['100', '1000', '10000:1'];
const BEFORE = releaseOf(0);
/** Bare workflows of one round: more tell nothing new of their rate. */
const MOST_BARE = 1_000;
/** Seldom enough for two cores to play ten thousand hosts too, and well within the 30 s after which one is offline. */
const HEARTBEAT_MS = 20_000;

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

/** On stores of its own, so that no size pays for the rows of another. */
async function measure(nodes: number, rounds: number): Promise<Size> {
  const stores = await OwnStores.start();
  const { databaseUrl, temporalAddress } = stores;
  const env = { HOODCLOUD_API_REQUESTS_PER_MINUTE: '100000' };
  const plane = await ControlPlane.start({ programs, databaseUrl, temporalAddress, env });
  const pool = openPool(databaseUrl, { max: 2, onIdleError: () => undefined });
  let fleet: FleetProcess | undefined;
  try {
    const { key } = await createApiKey(plane.db, { name: 'bench', createdBy: 'test' });
    const api = new OperatorApi(plane.url, key);
    const releases = Array.from({ length: rounds + 1 }, (_, round) => releaseOf(round));
    writeChain(plane.configDir, 'bench', { known: releases });
    for (const release of releases.slice(1)) {
      writeManifest(plane.configDir, manifestFor('bench', release, `https://releases.example.org/${release.version}`));
    }
    const rows = { chainProfileId: 'bench', nodeType: NODE_TYPE, binaryName: BINARY, version: BEFORE.version };
    const identities = await insertFleet(pool, { ...rows, nodes, running: BEFORE.checksum, namePrefix: 'bench' });
    await pool.query('analyze');
    fleet = await FleetProcess.start({
      identities,
      gateways: [plane.gateway],
      tls: null,
      binaryName: BINARY,
      running: BEFORE.checksum,
      heightMetric: 'tiny_height',
      heartbeatMs: HEARTBEAT_MS,
      script: ALL_GOOD,
      connectsPerSecond: 200,
    });
    const agents = fleet;
    await until('all agents to be connected', async () => (await agents.counts()).connected === nodes);
    const stand = { plane, stores, pool, api, idle: await idleCost(plane, stores) };
    const taken: Round[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      const ours = await upgradeAll(stand, agents, { nodes, version: releaseOf(round).version });
      taken.push({ ours, bare: await atBareRate(temporalAddress, nodes) });
      console.log(`${nodes} nodes, round ${round}: ${JSON.stringify(taken.at(-1))}`);
    }
    return { nodes, rounds: taken };
  } finally {
    await fleet?.stop();
    await pool.end();
    await plane.dispose();
    await stores.dispose();
  }
}

interface Stand {
  readonly plane: ControlPlane;
  readonly stores: OwnStores;
  readonly pool: ReturnType<typeof openPool>;
  readonly api: OperatorApi;
  /** Cores that the connected fleet takes without a rollout. */
  readonly idle: { readonly roles: number; readonly stores: number };
}

async function idleCost(plane: ControlPlane, stores: OwnStores): Promise<Stand['idle']> {
  await sleep(HEARTBEAT_MS); // every agent has had its first heartbeat, and the roles their start
  const [roles, ofStores, seconds] = [cpuOfRoles(plane), cpuOfStores(stores), HEARTBEAT_MS / 1000];
  await sleep(HEARTBEAT_MS);
  const idle = { roles: (cpuOfRoles(plane) - roles) / seconds, stores: (cpuOfStores(stores) - ofStores) / seconds };
  console.log(`cores while idle: ${JSON.stringify(idle)}`);
  return idle;
}

async function atBareRate(temporalAddress: string, nodes: number): Promise<Round['bare']> {
  const count = Math.min(nodes, MOST_BARE);
  const { allCommandedS, allEndedS } = await runBareWorkflows(temporalAddress, count);
  return { allCommandedS: (allCommandedS * nodes) / count, allEndedS: (allEndedS * nodes) / count };
}

/** Tells of each thousand nodes. @throws when the rollout stops otherwise, or no node ends for minutes */
async function untilCompleted(pool: Stand['pool'], id: string): Promise<void> {
  for (let seen = 0; ; ) {
    const { status, succeeded } = await until(`more than ${seen} nodes to have succeeded`, async () => {
      const { rows } = await pool.query('select status, succeeded_nodes as succeeded from rollouts where id = $1', [
        id,
      ]);
      return rows.find((row) => row.status !== 'running' || row.succeeded > seen);
    });
    if (status === 'completed') return;
    if (status !== 'running') throw new Error(`the rollout is ${status}`);
    if (Math.floor(succeeded / 1000) > Math.floor(seen / 1000)) console.log(`  ${succeeded} nodes have succeeded`);
    seen = succeeded;
  }
}

async function upgradeAll(
  { plane, stores, pool, api, idle }: Stand,
  fleet: FleetProcess,
  { nodes, version }: { readonly nodes: number; readonly version: string },
): Promise<Round['ours']> {
  const wanted = { chain_profile_id: 'bench', node_type: NODE_TYPE, upgrade_id: version, strategy: 'all_at_once' };
  const { id } = await api.post<{ id: string }>('/rollouts', { ...wanted, skip_validation: true });
  await fleet.takeSamples();
  const [cpuBefore, storesBefore, sizeBefore] = [cpuOfRoles(plane), cpuOfStores(stores), await sizeOf(pool)];
  const began = Date.now();
  await api.post(`/rollouts/${id}/start`, {});
  await untilCompleted(pool, id);
  const allEndedS = (Date.now() - began) / 1000;
  // an UPGRADE and a CONFIRM for each: the last UPGRADE is what all were waiting for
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
function cpuOfStores({ postgres, temporalPid }: OwnStores): number {
  return treeCpuSeconds(postgres.pid) + treeCpuSeconds(temporalPid);
}

/** Rows ever inserted, and bytes of all tables with their indexes, without heartbeats, which come whether or not. */
async function sizeOf(pool: ReturnType<typeof openPool>): Promise<{ rows: number; bytes: number }> {
  const { rows } = await pool.query(
    `select sum(n_tup_ins)::float8 as rows, sum(pg_total_relation_size(relid))::float8 as bytes
       from pg_stat_user_tables where relname <> 'node_heartbeats'`,
  );
  return rows[0];
}
