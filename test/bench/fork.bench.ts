import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases, SDK_RELEASES } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { until } from '@hoodcloud/testkit/until';
import { CHAIN, type SdkFleet, startSdkFleet } from '../e2e/sdk-chain/sdk-fleet.ts';
import { NODE_TYPE } from '../e2e/stack/real-chain.ts';
import { type Figure, medianFigures, printFigures } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * A governance fork on four Cosmos SDK validators: the time from the first plan file until the last new process has
 * started. Our armed agents alternate with a script on each host, which has the binary ready, polls the plan file as
 * often as the agent does, and then stops, renames and starts.
 * `npm run bench -- fork [ROUNDS]`: defaults to 5.
 */
const ROUNDS = Number(process.argv[2] ?? 5);
const { unit, binary: INSTALLED, home } = FORKD_ON_HOST;
const PLAN_FILE = `${home}/data/upgrade-info.json`;
const PREPARED = '/usr/local/bin/.prepared';
/** Rounds of the paused chain between arming and the halt, in place of the last blocks before the height. */
const LEAD_ROUNDS = 5;

interface Fork {
  readonly binary: ChainBinary;
  readonly height: number;
}

const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-forks-'));
await withSharedStores(async () => {
  const fleet = await startSdkFleet('bench');
  try {
    const rounds: Figure[][] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const ours = await cross(fleet, 2 * round + 1, byRollout);
      const script = await cross(fleet, 2 * round + 2, byScript);
      console.log(`round ${round + 1}: ours ${ours.toFixed(0)} ms, script ${script.toFixed(0)} ms`);
      rounds.push([
        { name: 'fork_halt_to_start', value: ours, unit: 'ms', better: 'lower' },
        { name: 'fork_halt_to_start_by_script', value: script, unit: 'ms', better: 'lower' },
        { name: 'fork_ratio_to_script', value: ours / script, unit: '×', better: 'lower', goal: 1.2 },
      ]);
    }
    printFigures(medianFigures(rounds));
  } finally {
    await fleet.dispose();
    await rm(folder, { recursive: true });
  }
});

/** @returns milliseconds */
async function cross(fleet: SdkFleet, number: number, way: typeof byScript): Promise<number> {
  const { chain } = fleet;
  const binary = await releaseFor(number);
  const height = await chain.passProposal(binary.release);
  await fleet.offerBinary(binary, { fork: { plan: binary.release, height } });
  await way(fleet, { binary, height });
  await chain.untilHeight(height + 1);
  await fleet.untilHealthy(binary.release);
  return chain.millisecondsDown();
}

async function byRollout({ chain, plane: { hoodctl } }: SdkFleet, { binary, height }: Fork): Promise<void> {
  await hoodctl.does(
    'rollout',
    'create',
    '--chain',
    CHAIN,
    '--type',
    NODE_TYPE,
    '--upgrade',
    binary.release,
    '--start',
  );
  const { id } = await hoodctl.latestRollout();
  await until('every node to be armed', async () => {
    const { items } = await hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${id}/nodes`);
    return items.filter(({ staged }) => staged?.state === 'armed').length === chain.nodes.length;
  });
  await chain.untilRoundsHavePassed(LEAD_ROUNDS);
  await chain.resume();
  await chain.untilHeight(height + 1);
  await until(
    'the rollout to complete',
    async () => (await hoodctl.get<{ status: string }>(`/rollouts/${id}`)).status === 'completed',
  );
}

async function byScript({ chain }: SdkFleet, { binary, height }: Fork): Promise<void> {
  const content = await readFile(binary.path);
  await chain.onEveryHost((host) => host.writeFile(PREPARED, content, 0o755));
  const script = `sync ${PREPARED}
    until [[ -f ${PLAN_FILE} && $(<${PLAN_FILE}) == *${binary.release}* ]]; do sleep 0.1; done
    systemctl stop ${unit} && mv -T ${PREPARED} ${INSTALLED} && systemctl start ${unit}`;
  const swapped = chain.onEveryHost((host) => host.must('bash', '-c', script));
  await chain.untilRoundsHavePassed(LEAD_ROUNDS);
  await chain.resume();
  await Promise.all([swapped, chain.untilHeight(height + 1)]);
}

/** A release that knows this plan and the last. Linking one takes half a minute, so the list is replaced in a copy. */
async function releaseFor(number: number): Promise<ChainBinary> {
  const [last, release] = [number - 1, number].map((one) => `f${String(one).padStart(3, '0')}`) as [string, string];
  const content = await readFile((await ensureSdkReleases(['v4'])).v4.path);
  const plans = SDK_RELEASES.v4.plans.join(',');
  content.write(`${last},${release},`.padEnd(plans.length, 'x'), content.indexOf(plans));
  const path = join(folder, 'forkd');
  await writeFile(path, content);
  return { release, path, sha256: createHash('sha256').update(content).digest('hex') };
}
