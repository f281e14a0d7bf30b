import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../e2e/cometbft-fleet.ts';
import { CHAIN, type SdkFleet, startSdkFleet } from '../e2e/sdk-chain/sdk-fleet.ts';
import { NODE_TYPE } from '../e2e/stack/real-chain.ts';
import { type Figure, printFigures } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * Upgrades one of four equal Cosmos SDK validators on a chain with 5 s blocks, which goes on without it. A rollout
 * alternates with a script that has the binary ready, and stops, renames and starts at a random moment. The commits are
 * read from another validator. A block is missed if its commit lacks the vote; a nil vote counts, as it does for jailing.
 * A block that needed a second round shows that the chain waited in vain for a proposal.
 * `npm run bench -- missed-blocks [ROUNDS]`: defaults to 20, which takes about 25 minutes.
 */
const ROUNDS = Number(process.argv[2] ?? 20);
const BLOCK_MS = 5_000;
const GOAL_SHARE = 19 / 20;
const { unit, binary: INSTALLED } = FORKD_ON_HOST;
const PREPARED = '/usr/local/bin/.prepared';
const PROFILE = {
  extends: 'cosmos-sdk',
  node_types: [NODE_TYPE],
  quorum: undefined,
  health: { health_wait_seconds: 5, stable_seconds: 2 },
};
const LAYOUT = [{ name: 'a' }, { name: 'b' }, { name: 'c' }, { name: 'd', type: NODE_TYPE, withoutMetrics: true }];

interface Cost {
  readonly missed: number;
  readonly secondRounds: number;
}
type Way = (fleet: SdkFleet, node: FleetNode, binary: ChainBinary) => Promise<void>;
type Commit = { signed_header: { commit: { round: number; signatures: { validator_address: string }[] } } };

const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-missed-'));
await withSharedStores(async () => {
  const fleet = await startSdkFleet('miss', PROFILE, LAYOUT, { commitTimeoutMs: BLOCK_MS });
  try {
    const [ours, script]: [Cost[], Cost[]] = [[], []];
    for (let round = 1; round <= ROUNDS; round += 1) {
      ours.push(await costOf(fleet, byRollout, 2 * round - 1));
      script.push(await costOf(fleet, byScript, 2 * round));
      console.log(`round ${round}: ours ${JSON.stringify(ours.at(-1))}, script ${JSON.stringify(script.at(-1))}`);
    }
    printFigures([...figuresOf(ours, '', Math.ceil(ROUNDS * GOAL_SHARE)), ...figuresOf(script, '_by_script')]);
  } finally {
    await fleet.dispose();
    await rm(folder, { recursive: true });
  }
});

function figuresOf(costs: readonly Cost[], suffix: string, goal?: number): Figure[] {
  const common = { unit: `of ${costs.length}`, better: 'higher' } as const;
  const without = (cost: keyof Cost): number => costs.filter((one) => one[cost] === 0).length;
  return [
    { name: `upgrades_without_missed_block${suffix}`, value: without('missed'), ...common, ...(goal && { goal }) },
    { name: `upgrades_without_second_round${suffix}`, value: without('secondRounds'), ...common },
  ];
}

/** Counts from before the upgrade until the validator has signed a block that began after it. */
async function costOf(fleet: SdkFleet, way: Way, number: number): Promise<Cost> {
  const [node, witness] = [fleet.ours[0] as FleetNode, fleet.chain.nodes[0]?.validator.rpcUrl ?? ''];
  const binary = await patchRelease(number);
  await fleet.offerBinary(binary, {});
  const first = await height(witness);
  await way(fleet, node, binary);
  const after = (await height(witness)) + 1;
  const cost = { missed: 0, secondRounds: 0 };
  for (let block = first, isSigned = false; block <= after || !isSigned; block += 1) {
    await until(`the final commit of block ${block}`, async () => (await height(witness)) > block);
    const { commit } = ((await rpc(witness, `commit?height=${block}`)) as Commit).signed_header;
    isSigned = commit.signatures.some((vote) => vote.validator_address === node.validator.address);
    cost.missed += Number(!isSigned);
    cost.secondRounds += Number(commit.round > 0);
  }
  await fleet.untilHealthy(binary.release);
  return cost;
}

async function byRollout({ plane: { hoodctl } }: SdkFleet, _: FleetNode, { release }: ChainBinary): Promise<void> {
  const words = ['--chain', CHAIN, '--type', NODE_TYPE, '--upgrade', release, '--strategy', 'rolling'];
  await hoodctl.does('rollout', 'create', ...words, '--start');
  const { id } = await hoodctl.latestRollout();
  await until(
    'the rollout to complete',
    async () => (await hoodctl.get<{ status: string }>(`/rollouts/${id}`)).status === 'completed',
  );
}

async function byScript({ chain }: SdkFleet, { host, validator }: FleetNode, { path }: ChainBinary): Promise<void> {
  await host.writeFile(PREPARED, await readFile(path), 0o755);
  await host.must('sync', PREPARED);
  // Any moment of the proposers' rotation is as likely as another.
  await sleep(Math.random() * chain.nodes.length * BLOCK_MS);
  await host.sh(`systemctl stop ${unit} && mv -T ${PREPARED} ${INSTALLED} && systemctl start ${unit}`);
  await until('the RPC port to answer', async () => (await height(validator.rpcUrl)) > 0);
}

/** Another build of the running release. */
async function patchRelease(number: number): Promise<ChainBinary> {
  const release = `v1.0.${number}`;
  const content = Buffer.concat([await readFile((await ensureSdkReleases(['v1'])).v1.path), Buffer.from(release)]);
  const path = join(folder, 'forkd');
  await writeFile(path, content);
  return { release, path, sha256: createHash('sha256').update(content).digest('hex') };
}
