import { setTimeout as sleep } from 'node:timers/promises';
import type { FleetProcess } from '@hoodcloud/testkit/fleet-simulator/fleet-process';
import { ALL_GOOD } from '@hoodcloud/testkit/fleet-simulator/upgrade-script';
import { type Figure, medianFigures, percentile, printFigures } from './figures.ts';
import { insertRolloutNodes, type RolloutNode, writeCommands } from './gateway/command-rows.ts';
import { GatewayStand } from './gateway/gateway-stand.ts';

/**
 * Latency from a command's row to its agent, and from a progress report to its commit, with 1,000 nodes in flight: 100
 * commands and 1,000 reports a second through one gateway over mTLS.
 * `npm run bench -- delivery [SECONDS] [COMMANDS_PER_SECOND]`: defaults to five runs of 15 s at 100.
 */
const SECONDS = Number(process.argv[2] ?? 15);
const RUNS = 5;
const COMMANDS_PER_SECOND = Number(process.argv[3] ?? 100);
/** Duration of an upgrade. At one report a second, there are ten reports for each command. */
const UPGRADE_S = 10;
const AGENTS = COMMANDS_PER_SECOND * UPGRADE_S;
/** Well below the time between two reports of a node, so that none is overwritten before it is seen. */
const POLL_MS = 100;
/** Time until the intended number of nodes is in flight. */
const WARM_UP_S = UPGRADE_S;
const GOAL_MS = 50;

const stand = await GatewayStand.start({ commitTimes: true });
try {
  const identities = await stand.insertFleet(AGENTS);
  const nodeIds = identities.map(({ nodeId }) => nodeId);
  const rounds = Math.ceil((SECONDS * RUNS + WARM_UP_S) / UPGRADE_S) + 1;
  const queue: RolloutNode[] = [];
  for (let round = 0; round < rounds; round += 1) queue.push(...(await insertRolloutNodes(stand, nodeIds)));
  await stand.pool.query('analyze');
  const script = { ...ALL_GOOD, upgradeMs: [UPGRADE_S * 950, UPGRADE_S * 950] as const, reportEveryMs: 950 };
  const fleet = await stand.connect(identities, { heartbeatMs: 30_000, connectsPerSecond: 150, script });
  const writtenAt = new Map<string, number>();
  const stop = new AbortController();
  const writing = writeCommands(stand, queue, { perSecond: COMMANDS_PER_SECOND, writtenAt, signal: stop.signal });
  await sleep(WARM_UP_S * 1000);
  await fleet.takeSamples();
  const runs: Figure[][] = [];
  for (let run = 0; run < RUNS; run += 1) {
    const progress = await watchProgress(SECONDS * 1000);
    const arrivals = (await fleet.takeSamples()).commandsAt.flatMap(({ commandId, at }) => {
      const written = writtenAt.get(commandId);
      return written === undefined ? [] : [at - written];
    });
    runs.push([...figures('command_to_agent', arrivals), ...figures('progress_to_row', progress)]);
  }
  stop.abort();
  await writing;
  printFigures(medianFigures(runs));
  await expectWhole(fleet);
} finally {
  await stand.dispose();
}

/**
 * Milliseconds from each report to the commit of its row, by Postgres's own record. Polling often enough to time it
 * would take more CPU than the writes.
 */
async function watchProgress(forMs: number): Promise<number[]> {
  const took: number[] = [];
  const end = Date.now() + forMs;
  let since = new Date().toISOString(); // as text: a Date would lose the microseconds, and see rows twice
  while (Date.now() < end) {
    await sleep(POLL_MS);
    const { rows } = await stand.pool.query<{ note: string; at: string; committed: Date }>(
      `select progress_note as note, progress_at::text as at, pg_xact_commit_timestamp(xmin) as committed
         from agent_commands
        where status in ('pending', 'delivered', 'acknowledged') and progress_at > $1::timestamptz order by progress_at`,
      [since],
    );
    for (const { note, at, committed } of rows) {
      took.push(committed.getTime() - Number(/^said at (\d+)$/.exec(note)?.[1]));
      since = at;
    }
  }
  return took;
}

function figures(name: string, ms: readonly number[]): Figure[] {
  const of = { unit: 'ms', better: 'lower', samples: ms.length, agents: AGENTS } as const;
  return [
    { ...of, name: `${name}_p50`, value: percentile(ms, 0.5) },
    { ...of, name: `${name}_p99`, value: percentile(ms, 0.99), goal: GOAL_MS },
    { ...of, name: `${name}_per_second`, value: ms.length / SECONDS, unit: '1/s', better: 'higher' },
  ];
}

async function expectWhole(fleet: FleetProcess): Promise<void> {
  const { connected, doubled } = await fleet.counts();
  if (connected !== AGENTS || doubled > 0)
    throw new Error(`${connected} of ${AGENTS} connected, ${doubled} done twice`);
}
