import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases, type SdkBinary, type SdkRelease } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { appToml, type ChainParameters } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { cometbftChain } from '../cometbft-chain-files.ts';
import type { FleetNode } from '../cometbft-fleet.ts';
import { ControlPlane, type ControlPlaneOptions } from '../stack/control-plane.ts';
import { bundlePrograms } from '../stack/programs.ts';
import { NODE_TYPE, writeRealChain } from '../stack/real-chain.ts';
import { sharedStores } from '../stack/stores.ts';
import { SdkChain } from './sdk-chain.ts';

export const CHAIN = 'forkd';
export const HEALTH_WAIT_SECONDS = 5;
/** The manifest's config change that takes a halt height out of `app.toml`. */
export const REMOVE_HALT_HEIGHT = { path: FORKD_ON_HOST.appToml, template: 'app.toml.tmpl' };

/** A node of the chain. Without a type it is another operator's validator, which has no agent. */
export interface LaidOutNode {
  readonly name: string;
  readonly type?: string;
  /** The names of its only peers; by default all others. */
  readonly peers?: readonly string[];
  /** 100,000,000 by default. */
  readonly stake?: number;
  /** Its agent is given only the RPC port. */
  readonly withoutMetrics?: boolean;
}

/** Another operator's validator, with enough stake to keep the chain's pace whatever ours do. */
export const REST_OF_NETWORK: LaidOutNode = { name: 'rest', stake: 20_000_000_000 };

const FOUR_VALIDATORS: readonly LaidOutNode[] = [...'abcd'].map((name) => ({ name, type: NODE_TYPE }));

/** Nodes of the SDK chain, of which some have agents that have joined a control plane. */
export interface SdkFleet {
  readonly chain: SdkChain;
  /** The nodes that have an agent. */
  readonly ours: readonly FleetNode[];
  readonly plane: ControlPlane;
  /** Publishes a release without telling the control plane. */
  publish(release: SdkRelease): Promise<SdkBinary & { readonly url: string }>;
  /** Like `publish`, for any binary. */
  publishBinary(binary: ChainBinary): Promise<ChainBinary & { readonly url: string }>;
  /** Publishes a release and writes its manifest, with the release as `upgrade_id` and `fields` added. */
  offer(release: SdkRelease, fields?: object): Promise<SdkBinary>;
  /** Like `offer`, for any binary. */
  offerBinary(binary: ChainBinary, fields: object): Promise<void>;
  untilHealthy(version: string): Promise<void>;
  dispose(): Promise<void>;
}

/**
 * Starts the fleet on release v1. The profile guards the quorum, which no fork may be held up by.
 * @param profileFields added to the chain's profile
 * @param settings of the control plane; by default, frequent heartbeats keep the tests short
 */
export async function startSdkFleet(
  prefix: string,
  profileFields: object = {},
  layout = FOUR_VALIDATORS,
  parameters: ChainParameters = {},
  settings: Pick<ControlPlaneOptions, 'heartbeatSeconds' | 'env'> = { heartbeatSeconds: 2 },
): Promise<SdkFleet> {
  const undo: (() => unknown)[] = [];
  const dispose = async () => {
    for (const step of undo.reverse()) await step();
  };
  try {
    const { v1 } = await ensureSdkReleases(['v1']);
    const folder = await mkdtemp(join(tmpdir(), 'sdk-fleet-'));
    undo.push(() => rm(folder, { recursive: true, force: true }));
    const lab = await createLab();
    undo.push(() => lab.clean());
    const chain = await SdkChain.start(
      lab,
      layout.map(({ name, type = NODE_TYPE, peers, stake }) => ({
        name: `${prefix}-${name}`,
        follower: type !== NODE_TYPE,
        ...(stake && { stake }),
        ...(peers && { peers: peers.map((peer) => `${prefix}-${peer}`) }),
      })),
      v1.path,
      folder,
      parameters,
    );
    const artifacts = await ArtifactServer.listen(lab.controlAddress);
    undo.push(() => artifacts.close());
    const programs = await bundlePrograms();
    undo.push(() => programs.dispose());
    const stores = await sharedStores();
    undo.push(() => stores.dispose());
    const plane = await ControlPlane.start({ programs, ...stores, bind: lab.controlAddress, ...settings });
    undo.push(() => plane.dispose());
    await writeProfile(plane.configDir, v1, profileFields, layout);
    const ours = chain.nodes.flatMap((node, index) => {
      const { type, withoutMetrics = false } = layout[index] ?? {};
      return type === undefined ? [] : [{ ...node, type, withoutMetrics }];
    });
    await Promise.all(ours.map((node) => joinNode(node, plane, lab.controlAddress)));
    const fleet: SdkFleet = {
      chain,
      ours,
      plane,
      publish: async (release) => publish(artifacts, (await ensureSdkReleases([release]))[release]),
      publishBinary: (binary) => publish(artifacts, binary),
      offer: async (release, fields = {}) => {
        const binary = (await ensureSdkReleases([release]))[release];
        await fleet.offerBinary(binary, fields);
        return binary;
      },
      offerBinary: (binary, fields) => offer(plane.configDir, artifacts, binary, fields),
      untilHealthy: (version) => untilHealthy(plane, version),
      dispose,
    };
    await fleet.untilHealthy('v1');
    return fleet;
  } catch (error) {
    await dispose();
    throw error;
  }
}

async function writeProfile(
  configDir: string,
  running: SdkBinary,
  fields: object,
  layout: readonly LaidOutNode[],
): Promise<void> {
  const chain = cometbftChain(CHAIN, 'systemd');
  // Only a validator has the metric that says when it last signed.
  const { ready_expression: _, ...ofAnyNode } = chain.health;
  const allSign = layout.every(({ type = NODE_TYPE }) => type === NODE_TYPE);
  const health = {
    ...(allSign ? chain.health : ofAnyNode),
    health_wait_seconds: HEALTH_WAIT_SECONDS,
    stable_seconds: 2,
  };
  const known = { version: running.release, checksum: `sha256:${running.sha256}` };
  await writeRealChain(configDir, { ...chain, binary: 'forkd', health, quorum: {}, fields }, known, []);
  await mkdir(join(configDir, CHAIN, 'templates'));
  await writeFile(join(configDir, CHAIN, 'templates', REMOVE_HALT_HEIGHT.template), appToml(0));
}

async function joinNode(
  { host, validator, type, withoutMetrics }: FleetNode & { type: string; withoutMetrics: boolean },
  plane: ControlPlane,
  artifactHost: string,
): Promise<void> {
  const token = await plane.hoodctl.register(host.name, CHAIN, type);
  const config = `control_plane: { address: '${plane.gateway}' }
state_dir: /var/lib/hoodcloud
allow_http_hosts: [${artifactHost}]
components:
  - binary_name: forkd
    install_path: ${FORKD_ON_HOST.binary}
    data_dir: ${FORKD_ON_HOST.home}
    config_roots: [${FORKD_ON_HOST.home}/config]
    ${withoutMetrics ? '' : `metrics_url: ${validator.metricsUrl}`}
    endpoints: { rpc: { url: '${validator.rpcUrl}' } }
    runtime: { type: systemd, unit: ${FORKD_ON_HOST.unit} }
`;
  await installAgent(host, config, token);
}

async function publish<Binary extends ChainBinary>(
  artifacts: ArtifactServer,
  binary: Binary,
): Promise<Binary & { readonly url: string }> {
  return {
    ...binary,
    url: artifacts.publish(`releases/download/${binary.release}/forkd`, await readFile(binary.path)),
  };
}

async function offer(
  configDir: string,
  artifacts: ArtifactServer,
  offered: ChainBinary,
  fields: object,
): Promise<void> {
  const binary = await publish(artifacts, offered);
  const { release } = binary;
  const manifest = {
    upgrade_id: release,
    chain_profile_id: CHAIN,
    node_type: NODE_TYPE,
    binary_name: 'forkd',
    target_version: release,
    target_url: binary.url,
    target_checksum: `sha256:${binary.sha256}`,
    ...fields,
  };
  await writeFile(join(configDir, 'upgrades', CHAIN, `${release}.yaml`), JSON.stringify(manifest, null, 2));
}

async function untilHealthy({ hoodctl }: ControlPlane, version: string): Promise<void> {
  await until(`every validator to be healthy on ${version}`, async () => {
    const { items } = await hoodctl.get<Page<NodeView>>('/nodes');
    const seen = items.map(({ online, state, components }) => `${online && state} ${components[0]?.binary_version}`);
    if (seen.every((one) => one === `healthy ${version}`)) return true;
    throw new Error(seen.join(', '));
  });
}
