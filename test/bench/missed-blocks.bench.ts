import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../e2e/cometbft-fleet.ts';
import { SdkChain } from '../e2e/sdk-chain/sdk-chain.ts';
import { CHAIN, type SdkFleet, startSdkFleet } from '../e2e/sdk-chain/sdk-fleet.ts';
import { NODE_TYPE } from '../e2e/stack/real-chain.ts';
import { type Figure, printFigures } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * Upgrades one of four equal Cosmos SDK validators on a chain with 5 s blocks, which goes on without it. Meanwhile,
 * on a second chain of the same kind, a script that has the binary ready stops, renames and starts a validator at a
 * random moment. Each round has one upgrade of each kind. The commits are read from another validator. A block is missed
 * if its commit lacks the vote; a nil vote counts, as it does for jailing.
 * A block that needed a second round shows that the chain waited in vain for a proposal.
 * `npm run bench -- missed-blocks [ROUNDS]`: defaults to 20, which takes about a quarter of an hour.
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
  health: { health_wait_seconds: 0, stable_seconds: 1 },
};
const LAYOUT = [{ name: 'a' }, { name: 'b' }, { name: 'c' }, { name: 'd', type: NODE_TYPE, withoutMetrics: true }];

interface Cost {
  readonly missed: number;
  readonly secondRounds: number;
}
type Commit = { signed_header: { commit: { round: number; signatures: { validator_address: string }[] } } };

const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-missed-'));
await withSharedStores(async () => {
  const parameters = { commitTimeoutMs: BLOCK_MS };
  const lab = await createLab();
  let fleet: SdkFleet | undefined;
  try {
    const { v1 } = await ensureSdkReleases(['v1']);
    const scripted = await SdkChain.start(lab, LAYOUT, v1.path, folder, parameters);
    fleet = await startSdkFleet('miss', PROFILE, LAYOUT, parameters);
    printFigures(await compare(fleet, scripted));
  } finally {
    await fleet?.dispose();
    await lab.clean();
    await rm(folder, { recursive: true });
  }
});

async function compare(fleet: SdkFleet, scripted: SdkChain): Promise<Figure[]> {
  const [ours, script]: [Cost[], Cost[]] = [[], []];
  for (let round = 1; round <= ROUNDS; round += 1) {
    const binary = await patchRelease(round);
    await fleet.offerBinary(binary, {});
    const [own, other] = await Promise.all([
      costOf(fleet.chain, () => byRollout(fleet, binary)),
      costOf(scripted, (node) => byScript(node, binary)),
    ]);
    await fleet.untilHealthy(binary.release);
    ours.push(own);
    script.push(other);
    console.log(`round ${round}: ours ${JSON.stringify(own)}, script ${JSON.stringify(other)}`);
  }
  return [...figuresOf(ours, '', Math.ceil(ROUNDS * GOAL_SHARE)), ...figuresOf(script, '_by_script')];
}

function figuresOf(costs: readonly Cost[], suffix: string, goal?: number): Figure[] {
  const common = { unit: `of ${costs.length}`, better: 'higher' } as const;
  const without = (cost: keyof Cost): number => costs.filter((one) => one[cost] === 0).length;
  return [
    { name: `upgrades_without_missed_block${suffix}`, value: without('missed'), ...common, ...(goal && { goal }) },
    { name: `upgrades_without_second_round${suffix}`, value: without('secondRounds'), ...common },
  ];
}

/** Upgrades the chain's last validator, and counts until that has signed a block that began after the upgrade. */
async function costOf({ nodes }: SdkChain, upgrade: (node: FleetNode) => Promise<void>): Promise<Cost> {
  const [node, witness] = [nodes.at(-1) as FleetNode, nodes[0]?.validator.rpcUrl ?? ''];
  const first = await height(witness);
  await upgrade(node);
  const after = (await height(witness)) + 1;
  const cost = { missed: 0, secondRounds: 0 };
  for (let block = first, isSigned = false; block <= after || !isSigned; block += 1) {
    await until(`the final commit of block ${block}`, async () => (await height(witness)) > block);
    const { commit } = ((await rpc(witness, `commit?height=${block}`)) as Commit).signed_header;
    isSigned = commit.signatures.some((vote) => vote.validator_address === node.validator.address);
    cost.missed += Number(!isSigned);
    cost.secondRounds += Number(commit.round > 0);
  }
  return cost;
}

async function byRollout({ plane: { hoodctl } }: SdkFleet, { release }: ChainBinary): Promise<void> {
  const words = ['--chain', CHAIN, '--type', NODE_TYPE, '--upgrade', release, '--strategy', 'rolling'];
  await hoodctl.does('rollout', 'create', ...words, '--start');
  const { id } = await hoodctl.latestRollout();
  await until(
    'the rollout to complete',
    async () => (await hoodctl.get<{ status: string }>(`/rollouts/${id}`)).status === 'completed',
  );
}

async function byScript({ host, validator }: FleetNode, { path }: ChainBinary): Promise<void> {
  await host.writeFile(PREPARED, await readFile(path), 0o755);
  await host.must('sync', PREPARED);
  // Any moment of the proposers' rotation is as likely as another.
  await sleep(Math.random() * LAYOUT.length * BLOCK_MS);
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
