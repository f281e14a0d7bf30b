import { setTimeout as sleep } from 'node:timers/promises';
import { openPool } from '@hoodcloud/controlplane/db/database';
import { FleetProcess } from '@hoodcloud/testkit/fleet-simulator/fleet-process';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { ALL_GOOD } from '@hoodcloud/testkit/fleet-simulator/upgrade-script';
import { until } from '@hoodcloud/testkit/until';
import { writeChain } from '../e2e/stack/chain-folder.ts';
import { ControlPlane, ROLES } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { OwnStores } from '../e2e/stack/stores.ts';
import { BINARY, NODE_TYPE } from '../e2e/stack/tiny-host.ts';
import { releaseOf } from '../faults/fleet.ts';
import { RoleUsage } from '../faults/role-usage.ts';
import { type Figure, printFigures } from './figures.ts';
import { cpuSeconds, treeCpuSeconds } from './process-cost.ts';

/**
 * Memory and CPU of each control plane process with an idle fleet connected, and memory growth after the first ten
 * minutes. `npm run bench -- idle [AGENTS] [MINUTES]`: defaults to 1000 agents for an hour.
 */
const AGENTS = Number(process.argv[2] ?? 1_000);
const MINUTES = Number(process.argv[3] ?? 60);
/** What agents do by default. */
const HEARTBEAT_MS = 5_000;
const SETTLED = { warmSeconds: Math.min(600, MINUTES * 20), leastSeconds: 60 };
const CHAIN = 'idle';

const programs = await bundlePrograms();
const stores = await OwnStores.start();
const { databaseUrl, temporalAddress } = stores;
const plane = await ControlPlane.start({ programs, databaseUrl, temporalAddress });
const pool = openPool(databaseUrl, { max: 1, onIdleError: () => undefined });
let fleet: FleetProcess | undefined;
try {
  printFigures(await watch());
} finally {
  await fleet?.stop();
  await pool.end();
  await plane.dispose();
  await stores.dispose();
  programs.dispose();
}

async function watch(): Promise<Figure[]> {
  const { version, checksum: running } = releaseOf(0);
  writeChain(plane.configDir, CHAIN, { known: [releaseOf(0)] });
  const rows = { chainProfileId: CHAIN, nodeType: NODE_TYPE, binaryName: BINARY, version, running, namePrefix: 'idle' };
  const agents = await FleetProcess.start({
    identities: await insertFleet(pool, { ...rows, nodes: AGENTS }),
    gateways: [plane.gateway],
    tls: null,
    binaryName: BINARY,
    running,
    heightMetric: 'tiny_height',
    heartbeatMs: HEARTBEAT_MS,
    script: ALL_GOOD,
    connectsPerSecond: 100,
  });
  fleet = agents;
  await until('all agents to be connected', async () => (await agents.counts()).connected === AGENTS);
  const usage = new RoleUsage(plane, SETTLED);
  const before = processorTimes();
  const began = performance.now();
  const end = new AbortController();
  const watched = usage.watch(end.signal, async () => undefined);
  await sleep(MINUTES * 60_000);
  end.abort();
  await watched;
  const seconds = (performance.now() - began) / 1000;
  if ((await agents.counts()).connected !== AGENTS) throw new Error('an idle fleet lost its connections');
  const { peakRssMb, rssSlope, handlesSlope } = usage.seen();
  const of = { agents: AGENTS, minutes: MINUTES, better: 'lower' } as const;
  const after = processorTimes();
  return [
    ...ROLES.flatMap((role): Figure[] => [
      { ...of, name: `idle_${role}_peak_rss`, value: peakRssMb[role], unit: 'MB' },
      { ...of, name: `idle_${role}_rss_slope`, value: rssSlope[role] ?? Number.NaN, unit: 'MB an hour' },
      { ...of, name: `idle_${role}_handles_slope`, value: handlesSlope[role] ?? Number.NaN, unit: 'handles an hour' },
    ]),
    ...Object.entries(after).map(
      ([name, at]): Figure => ({
        ...of,
        name: `idle_${name}_cpu`,
        value: ((at - (before[name] ?? 0)) / seconds) * 100,
        unit: '% of a core',
      }),
    ),
  ];
}

/** CPU seconds by process. Postgres includes its backends. */
function processorTimes(): Record<string, number> {
  const roles = ROLES.map((role) => [role, cpuSeconds(plane.role(role).pid)] as const);
  const { postgres, temporalPid } = stores;
  const ofStores = { postgres: treeCpuSeconds(postgres.pid), temporal: treeCpuSeconds(temporalPid) };
  return { ...Object.fromEntries(roles), ...ofStores };
}
