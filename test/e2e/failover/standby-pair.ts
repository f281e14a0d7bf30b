import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { DEFAULT_PORTS } from '@hoodcloud/testkit/chains/cometbft-network';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { ensureSdkReleases, type SdkRelease } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../cometbft-fleet.ts';
import { SdkChain } from '../sdk-chain/sdk-chain.ts';
import { CHAIN } from '../sdk-chain/sdk-fleet.ts';
import { PRESET_PROFILE } from '../sdk-chain/signing-fleet.ts';
import { ControlPlane } from '../stack/control-plane.ts';
import { bundlePrograms } from '../stack/programs.ts';
import { NODE_TYPE, type OfferedVersion, writeRealChain } from '../stack/real-chain.ts';
import { sharedStores } from '../stack/stores.ts';
import { type NodeRuntime, underDocker, underSystemd } from './node-runtimes.ts';

const { home, unit, binary, planFile } = FORKD_ON_HOST;

/**
 * Two nodes of one validator, beside two other validators that make blocks without it. A single one would often commit
 * a block before ours had seen it.
 */
export interface StandbyPair {
  /** It has the validator's key at first. */
  readonly a: FleetNode;
  readonly b: FleetNode;
  /** The first of the other validators. */
  readonly other: FleetNode;
  /** The chain as the other validators see it. */
  readonly chain: SdkChain;
  readonly runtime: NodeRuntime;
  readonly plane: ControlPlane;
  dispose(): Promise<void>;
}

/** Starts the four nodes on v1.0.0. */
export async function startStandbyPair(prefix: string, runtimeType: 'systemd' | 'docker'): Promise<StandbyPair> {
  const undo: (() => unknown)[] = [];
  const dispose = async () => {
    for (const step of undo.reverse()) await step();
  };
  try {
    const { v1 } = await ensureSdkReleases(['v1']);
    const folder = await mkdtemp(join(tmpdir(), 'standby-pair-'));
    undo.push(() => rm(folder, { recursive: true, force: true }));
    const lab = await createLab();
    undo.push(() => lab.clean());
    const hosts = await Promise.all(['x', 'y', 'a', 'b'].map((name) => lab.up(`${prefix}-${name}`)));
    const places = hosts.map(({ name, ip }, index) => ({ name, host: ip, ...DEFAULT_PORTS, follower: index === 3 }));
    const network = await SdkNetwork.create(v1.path, folder, places, { commitTimeoutMs: 1_000 });
    const nodes = hosts.map((host, index) => ({ host, validator: network.validators[index] }));
    const [other, second, a, b] = nodes as [FleetNode, FleetNode, FleetNode, FleetNode];

    const artifacts = await ArtifactServer.listen(lab.controlAddress);
    const registry = new TestRegistry({ folder: join(folder, 'registry'), listenAt: lab.controlAddress });
    undo.push(() => Promise.all([artifacts.close(), registry.stop()]));
    if (runtimeType === 'docker') await registry.start();
    const runtime = runtimeType === 'docker' ? underDocker(lab, registry) : underSystemd(artifacts);
    const first = await runtime.publish('v1.0.0', v1.path);
    const chain = new SdkChain([other, second], network);
    for (const { host, validator } of chain.nodes) await installForkd(host, validator, v1.path);
    await Promise.all([a, b].map((node) => runtime.install(node, first, v1.path)));
    await chain.onEveryHost((host) => host.must('systemctl', 'start', unit));
    await Promise.all([runtime.start(a.host), runtime.start(b.host)]);

    const programs = await bundlePrograms();
    undo.push(() => programs.dispose());
    const stores = await sharedStores();
    undo.push(() => stores.dispose());
    const plane = await ControlPlane.start({ programs, ...stores, bind: lab.controlAddress, heartbeatSeconds: 2 });
    undo.push(() => plane.dispose());
    const fields = { ...PRESET_PROFILE, health: { health_wait_seconds: 12, stable_seconds: 2 } };
    const profile = { id: CHAIN, binary: 'forkd', runtimeType, health: {}, fields };
    await writeRealChain(plane.configDir, profile, first, []);

    await chain.untilHeight(2);
    await chain.onEveryHost((host) => network.changeStake(host.name, 400_000_000));
    const pair = { a, b, other, chain, runtime, plane, dispose };
    await Promise.all([a, b].map((node) => joinNode(pair, node, lab.controlAddress)));
    await untilSigns(pair, a);
    return pair;
  } catch (error) {
    await dispose();
    throw error;
  }
}

async function joinNode({ plane, runtime }: StandbyPair, { host, validator }: FleetNode, from: string): Promise<void> {
  const component = {
    binary_name: 'forkd',
    data_dir: home,
    config_roots: [`${home}/config`],
    metrics_url: validator.metricsUrl,
    endpoints: { rpc: { url: validator.rpcUrl } },
    ...runtime.component,
  };
  const config = {
    control_plane: { address: plane.gateway },
    state_dir: '/var/lib/hoodcloud',
    allow_http_hosts: [from],
    components: [component],
  };
  await installAgent(host, JSON.stringify(config), await plane.hoodctl.register(host.name, CHAIN, NODE_TYPE));
}

/** Waits until the node has a new block, the chain a new signature of the validator, and the control plane knows. */
export async function untilSigns(pair: StandbyPair, node: FleetNode): Promise<void> {
  await untilSignsOnChain(pair, node);
  await until(`${node.host.name} to be shown as signing`, async () => {
    const { signing, state } = await pair.plane.hoodctl.node(node.host.name);
    if (signing?.status === 'signing' && state === 'healthy') return true;
    throw new Error(JSON.stringify({ state, signing }));
  });
}

export async function untilSignsOnChain(pair: StandbyPair, { host, validator }: FleetNode): Promise<void> {
  const next = (await until('the chain to answer', () => height(pair.other.validator.rpcUrl))) + 2;
  await untilOrExplain(
    `${host.name} to sign`,
    async () => (await height(validator.rpcUrl)) >= next && pair.chain.hasSignedSince(pair.a, next),
    () => logsOf(pair),
  );
}

function logsOf({ a, b }: StandbyPair): Promise<string[][]> {
  const script = `journalctl -o cat -n 20 -u hoodcloud-agent; journalctl -o cat -n 30 -u ${unit}`;
  return Promise.all([a, b].map(async ({ host }) => (await host.sh(script)).split('\n')));
}

/** The heights of the blocks that hold evidence of double signing. */
export async function blocksWithEvidence({ other: { validator } }: StandbyPair, from = 1): Promise<number[]> {
  const found: number[] = [];
  for (let at = await height(validator.rpcUrl); at >= from; at -= 1) {
    const { block } = (await rpc(validator.rpcUrl, `block?height=${at}`)) as {
      block: { evidence: { evidence: readonly unknown[] } };
    };
    if (block.evidence.evidence.length > 0) found.push(at);
  }
  return found;
}

export interface StartedRollout extends OfferedVersion {
  readonly id: string;
}

/** Publishes a build under this version, and starts its rollout. @param fields of its manifest */
export async function rollOut(
  { plane, runtime }: StandbyPair,
  build: SdkRelease,
  version: string,
  fields: object,
  ...flags: string[]
): Promise<StartedRollout> {
  const release = await runtime.publish(version, (await ensureSdkReleases([build]))[build].path);
  const target = { target_version: version, target_url: release.url, target_checksum: release.checksum };
  const manifest = { upgrade_id: version, chain_profile_id: CHAIN, binary_name: 'forkd', ...target, ...fields };
  await writeFile(join(plane.configDir, 'upgrades', CHAIN, `${version}.yaml`), JSON.stringify(manifest));
  await plane.hoodctl.does('rollout', 'create', '--chain', CHAIN, '--upgrade', version, ...flags, '--start');
  return { ...release, id: (await plane.hoodctl.latestRollout()).id };
}

export interface SeenRollout extends RolloutDetail {
  rowOf(node: FleetNode): RolloutNodeView | undefined;
}

export function untilRollout(
  pair: StandbyPair,
  { id, version }: StartedRollout,
  what: string,
  holds: (rollout: SeenRollout) => boolean,
): Promise<SeenRollout> {
  const { hoodctl } = pair.plane;
  const look = async (): Promise<SeenRollout | false> => {
    const detail = await hoodctl.get<RolloutDetail>(`/rollouts/${id}`);
    const { items } = await hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${id}/nodes`);
    const seen = { ...detail, rowOf: ({ host }: FleetNode) => items.find(({ node_name }) => node_name === host.name) };
    return holds(seen) && seen;
  };
  const shown = async (command: string) => (await hoodctl.run('rollout', command, id)).stdout.split('\n');
  return untilOrExplain(`${version} ${what}`, look, () => Promise.all([shown('status'), shown('nodes'), logsOf(pair)]));
}

/** @throws Error if the rollout comes to rest in another status */
export async function untilStatus(
  pair: StandbyPair,
  rollout: StartedRollout,
  wanted: RolloutDetail['status'],
): Promise<SeenRollout> {
  const seen = await untilRollout(
    pair,
    rollout,
    `to be ${wanted}`,
    ({ status, direction }) => status !== 'running' && (direction === 'rollback') === (wanted === 'rolled_back'),
  );
  if (seen.status === wanted) return seen;
  const rows = JSON.stringify([pair.a, pair.b].map((node) => seen.rowOf(node)?.why));
  throw new Error(`${rollout.version} is ${seen.status}: ${seen.status_reason?.sentence} ${rows}`);
}

/** Passes the plan and arms both nodes. The chain waits at the block before the fork. */
export async function armFork(pair: StandbyPair, build: SdkRelease, plan: string): Promise<StartedRollout> {
  const fork = { plan, height: await pair.chain.passProposal(plan) };
  const rollout = await rollOut(pair, build, `${build}.0.0`, { fork });
  await untilRollout(pair, rollout, 'to be ready', (seen) => seen.fork?.verdict.code === 'ready');
  return rollout;
}

/** Lets the chain run into the fork, where the other operators swap by hand. */
export async function crossFork({ chain }: StandbyPair, build: SdkRelease, plan: string): Promise<void> {
  const content = await readFile((await ensureSdkReleases([build]))[build].path);
  await chain.onEveryHost((host) => host.writeFile(binary, content, 0o755));
  await chain.resume();
  await chain.onEveryHost((host) => until('the halt', async () => (await host.readFile(planFile)).includes(plan)));
  await chain.onEveryHost((host) => host.must('systemctl', 'restart', unit));
}
