import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases, SDK_RELEASES } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../e2e/cometbft-fleet.ts';
import { CHAIN, type SdkFleet } from '../e2e/sdk-chain/sdk-fleet.ts';
import { startSentryFleet } from '../e2e/sdk-chain/sentry-fleet.ts';
import { type Figure, medianFigures, printFigures } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * A governance fork of a Cosmos SDK chain, on a validator behind two sentries and on an RPC node: the time from the first
 * of their plan files until the last of their new processes has started. Our armed agents alternate with a script on each
 * host, which has the binary ready, polls the plan file as often as the agent does, and then stops, renames and starts.
 * The three validators of other operators restart afterwards, so that they do not compete for the CPU.
 * `npm run bench -- fork [ROUNDS]`: defaults to 5.
 */
const ROUNDS = Number(process.argv[2] ?? 5);
const { unit, binary: INSTALLED, home } = FORKD_ON_HOST;
const PLAN_FILE = `${home}/data/upgrade-info.json`;
const PREPARED = '/usr/local/bin/.prepared';
/** Rounds of the paused chain between arming and the halt, in place of the last blocks before the height. */
const LEAD_ROUNDS = 5;
/** Short, because each fork takes a dozen blocks. */
const BLOCK_MS = 700;

/** Gets our nodes ready for the fork. @returns a wait for the end of its work */
type Way = (fleet: SdkFleet, binary: ChainBinary) => Promise<() => Promise<unknown>>;

const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-forks-'));
await withSharedStores(async () => {
  const fleet = await startSentryFleet('bench', { commitTimeoutMs: BLOCK_MS });
  try {
    const rounds: Figure[][] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const ours = await cross(fleet, 2 * round + 1, byRollout);
      const script = await cross(fleet, 2 * round + 2, byScript);
      console.log(`round ${round + 1}: ours ${ours.toFixed(0)} ms, script ${script.toFixed(0)} ms`);
      rounds.push([
        { name: 'sentry_fork_halt_to_start', value: ours, unit: 'ms', better: 'lower' },
        { name: 'sentry_fork_halt_to_start_by_script', value: script, unit: 'ms', better: 'lower' },
        { name: 'sentry_fork_ratio_to_script', value: ours / script, unit: '×', better: 'lower', goal: 1 },
      ]);
    }
    printFigures(medianFigures(rounds));
  } finally {
    await fleet.dispose();
    await rm(folder, { recursive: true });
  }
});

/** @returns milliseconds */
async function cross(fleet: SdkFleet, number: number, way: Way): Promise<number> {
  const { chain, ours } = fleet;
  const others = chain.nodes.filter(({ host }) => !ours.some((node) => node.host === host));
  const binary = await releaseFor(number);
  const height = await chain.passProposal(binary.release);
  await fleet.offerBinary(binary, { node_type: undefined, fork: { plan: binary.release, height } });
  await placeBinary(others, binary);
  const untilDone = await way(fleet, binary);
  await chain.untilRoundsHavePassed(LEAD_ROUNDS);
  await chain.resume();
  for (const { validator } of ours)
    await until('a node to apply the fork', async () => (await appliedHeight(validator.rpcUrl)) >= height);
  await swapAtHalt(others, binary);
  await chain.untilHeight(height + 1);
  await untilDone();
  await fleet.untilHealthy(binary.release);
  return chain.millisecondsDown(ours);
}

async function byRollout({ ours, plane: { hoodctl } }: SdkFleet, { release }: ChainBinary): ReturnType<Way> {
  await hoodctl.does('rollout', 'create', '--chain', CHAIN, '--upgrade', release, '--start');
  const { id } = await hoodctl.latestRollout();
  await until('every node to be armed', async () => {
    const { items } = await hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${id}/nodes`);
    return items.filter(({ staged }) => staged?.state === 'armed').length === ours.length;
  });
  return () =>
    until(
      'the rollout to complete',
      async () => (await hoodctl.get<{ status: string }>(`/rollouts/${id}`)).status === 'completed',
    );
}

async function byScript({ ours }: SdkFleet, binary: ChainBinary): ReturnType<Way> {
  await placeBinary(ours, binary);
  const swapped = swapAtHalt(ours, binary);
  return () => swapped;
}

async function placeBinary(nodes: readonly FleetNode[], { path }: ChainBinary): Promise<void> {
  const content = await readFile(path);
  for (const { host } of nodes) {
    await host.writeFile(PREPARED, content, 0o755);
    await host.must('sync', PREPARED);
  }
}

function swapAtHalt(nodes: readonly FleetNode[], { release }: ChainBinary): Promise<unknown> {
  const script = `until [[ -f ${PLAN_FILE} && $(<${PLAN_FILE}) == *${release}* ]]; do sleep 0.1; done
    systemctl stop ${unit} && mv -T ${PREPARED} ${INSTALLED} && systemctl start ${unit}`;
  return Promise.all(nodes.map(({ host }) => host.must('bash', '-c', script)));
}

/** `status` also counts the block at which the old binary halts. */
async function appliedHeight(rpcUrl: string): Promise<number> {
  const { response } = (await rpc(rpcUrl, 'abci_info')) as { response: { last_block_height: string } };
  return Number(response.last_block_height);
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
