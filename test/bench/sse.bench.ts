import { setTimeout as sleep } from 'node:timers/promises';
import { serverSentEvents } from '@hoodcloud/contracts/http/event-stream';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { openPool } from '@hoodcloud/controlplane/db/database';
import { FleetProcess } from '@hoodcloud/testkit/fleet-simulator/fleet-process';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { ALL_GOOD } from '@hoodcloud/testkit/fleet-simulator/upgrade-script';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { until } from '@hoodcloud/testkit/until';
import { ControlPlane } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { OwnStores } from '../e2e/stack/stores.ts';
import { type Figure, medianFigures, percentile, printFigures } from './figures.ts';
import { insertRolloutNodes, type RolloutNode, writeCommands } from './gateway/command-rows.ts';
import { cpuSeconds } from './process-cost.ts';

/**
 * Latency from an agent reporting a new phase to an event stream client receiving it, with 1,000 nodes in flight and
 * the production build of all roles.
 * `npm run bench -- sse [SECONDS] [WATCHERS…]`: defaults to five runs of 20 s, with 1 and with 100 clients.
 */
const SECONDS = Number(process.argv[2] ?? 20);
const RUNS = 5;
const WATCHERS = process.argv.length > 3 ? process.argv.slice(3).map(Number) : [1, 100];
const PER_SECOND = 100;
const UPGRADE_S = 10;
const NODES = PER_SECOND * UPGRADE_S;
/** Half of them are idle, so that a node's next command does not cut off the slow last phases of its previous one. */
const AGENTS = 2 * NODES;
const RUNNING = checksumOf('a');
const GOALS_MS = { p95: 250, p99: 1_000 };

const programs = await bundlePrograms();
const stores = await OwnStores.start();
const plane = await ControlPlane.start({ programs, ...addresses() });
const pool = openPool(stores.databaseUrl, { max: 4, onIdleError: () => undefined });
const rows = { db: plane.db, pool };
let fleet: FleetProcess | undefined;
try {
  const { key } = await createApiKey(plane.db, { name: 'bench', createdBy: 'test' });
  const node = { chainProfileId: 'testchain', nodeType: 'validator', binaryName: 'cometbft', version: 'v1.0.0' };
  const identities = await insertFleet(pool, { ...node, nodes: AGENTS, running: RUNNING, namePrefix: 'sse' });
  fleet = await FleetProcess.start({
    identities,
    gateways: [plane.gateway],
    tls: null,
    binaryName: node.binaryName,
    running: RUNNING,
    heightMetric: 'height',
    heartbeatMs: 10_000, // at 30 s some agents count as offline, and their commands wait for a new session
    script: { ...ALL_GOOD, upgradeMs: [UPGRADE_S * 900, UPGRADE_S * 900], reportEveryMs: 900 },
    connectsPerSecond: 200,
  });
  const agents = fleet;
  await until('all agents to be connected', async () => (await agents.counts()).connected === AGENTS);
  const queue: RolloutNode[] = [];
  const ids = identities.map(({ nodeId }) => nodeId);
  const rounds = Math.ceil(((SECONDS + UPGRADE_S + 3) * RUNS * WATCHERS.length * PER_SECOND) / AGENTS) + 1;
  for (let round = 0; round < rounds; round += 1) queue.push(...(await insertRolloutNodes(rows, ids)));
  await pool.query('analyze');
  const figures: Figure[] = [];
  for (const watchers of WATCHERS) {
    const runs: Figure[][] = [];
    for (let run = 0; run < RUNS; run += 1) runs.push(await measure(agents, key, queue, watchers));
    figures.push(...medianFigures(runs));
  }
  printFigures(figures);
} finally {
  await fleet?.stop();
  await pool.end();
  await plane.dispose();
  await stores.dispose();
  programs.dispose();
}

function addresses() {
  return { databaseUrl: stores.databaseUrl, temporalAddress: stores.temporalAddress };
}

async function measure(agents: FleetProcess, key: string, queue: RolloutNode[], watchers: number): Promise<Figure[]> {
  const stop = new AbortController();
  const seenAt = new Map<string, number>();
  const after = (await pool.query('select coalesce(max(published_seq), 0) as newest from events')).rows[0].newest;
  for (let watcher = 0; watcher < watchers; watcher += 1) {
    const hear = watcher === 0 ? (event: EventView) => note(seenAt, event) : null; // the others only read
    watch(`${plane.url}/api/v1/events?after=${after}`, key, hear, stop.signal);
  }
  const writing = writeCommands(rows, queue, { perSecond: PER_SECOND, writtenAt: new Map(), signal: stop.signal });
  await sleep(UPGRADE_S * 1000);
  await agents.takeSamples();
  const pid = plane.role('api').pid;
  const before = cpuSeconds(pid);
  await sleep(SECONDS * 1000);
  const { phasesAt } = await agents.takeSamples();
  const cpu = ((cpuSeconds(pid) - before) / SECONDS) * 100;
  const said = phasesAt.filter(({ phase }) => !phase.endsWith(' PREPARING')); // the initial phase has no event
  await until('every phase to be heard', async () => said.every(({ phase }) => seenAt.has(phase)), 10_000).finally(() =>
    stop.abort(),
  );
  await writing;
  const took = said.map(({ phase, at }) => Number(seenAt.get(phase)) - at);
  const of = { unit: 'ms', better: 'lower', samples: took.length, nodes: NODES, watchers } as const;
  const name = watchers === 1 ? 'progress_to_watcher' : `progress_to_${watchers}_watchers`;
  return [
    { ...of, name: `${name}_p50`, value: percentile(took, 0.5) },
    { ...of, name: `${name}_p95`, value: percentile(took, 0.95), goal: GOALS_MS.p95 },
    { ...of, name: `${name}_p99`, value: percentile(took, 0.99), goal: GOALS_MS.p99 },
    { ...of, name: `${name}_api_cpu`, value: cpu, unit: '% of a core' },
  ];
}

function note(seenAt: Map<string, number>, { kind, data }: EventView): void {
  if (kind === 'node_upgrade_phase_changed') seenAt.set(`${data.command_id} ${data.to}`, Date.now());
}

/** Follows until the signal aborts. */
function watch(url: string, key: string, hear: ((event: EventView) => void) | null, signal: AbortSignal): void {
  const follow = async () => {
    const headers = { authorization: `Bearer ${key}`, accept: 'text/event-stream' };
    const response = await fetch(url, { headers, signal });
    if (!response.ok || !response.body) throw new Error(`the events answer ${response.status}`);
    for await (const { data } of serverSentEvents(response.body)) hear?.(JSON.parse(data));
  };
  follow().catch((error: Error) => {
    if (!signal.aborted) throw error;
  });
}
