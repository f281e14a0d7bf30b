import { join } from 'node:path';
import type { ProbeConfig } from '@hoodcloud/agent/probes/component-probes';
import type { PresetName } from '@hoodcloud/contracts/presets/presets';
import { type CometbftRelease, ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { createNetwork, type Validator, type ValidatorPlace } from '@hoodcloud/testkit/chains/cometbft-network';
import { ensureGethReleases, type GethRelease } from '@hoodcloud/testkit/chains/geth-binaries';
import { gethArguments } from '@hoodcloud/testkit/chains/geth-host';
import {
  installLitecoind,
  LITECOIN_ON_HOST,
  litecoinCli,
  litecoindBuild,
} from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

/** Where a client runs. A lab host has no route out, so no client reaches a public network. */
export interface ClientSite {
  readonly host: Host;
  /** An empty directory at the same path on the host and here. */
  readonly dir: string;
  /** Runs a binary of this machine on the host, until the test ends. */
  run(binary: string, ...args: readonly string[]): Promise<void>;
}

export interface RealClient {
  readonly preset: PresetName;
  /** As in the preset's `tested_with`. */
  readonly client: string;
  /** Starts a private chain of one node. @returns its addresses, as in agent.yaml */
  start(site: ClientSite): Promise<ProbeConfig>;
}

export const placeOn = ({ ip }: Host): ValidatorPlace => ({
  name: 'only',
  host: ip,
  p2pPort: 26656,
  rpcPort: 26657,
  metricsPort: 26660,
});

export function addressesOf({ rpcUrl, metricsUrl }: Validator): ProbeConfig {
  return { endpoints: { rpc: { url: rpcUrl } }, metrics_url: metricsUrl };
}

const cometbft = (release: CometbftRelease): RealClient => ({
  preset: 'cometbft',
  client: `CometBFT ${release}`,
  async start({ host, dir, run }) {
    const { path } = await ensureCometbft(release);
    const [node] = (await createNetwork({ binary: path, dir, places: [placeOn(host)] })) as [Validator];
    await run(path, 'start', '--home', node.home);
    return addressesOf(node);
  },
});

/** @returns the node, for the test to change its files */
export async function createSdkNode({ host, dir }: ClientSite): Promise<{ binary: string; node: Validator }> {
  const { path } = (await ensureSdkReleases(['v1'])).v1;
  const [node] = (await SdkNetwork.create(path, dir, [placeOn(host)])).validators as [Validator];
  return { binary: path, node };
}

const cosmosSdk: RealClient = {
  preset: 'cosmos-sdk',
  client: 'a Cosmos SDK v0.55 chain',
  async start(site) {
    const { binary, node } = await createSdkNode(site);
    await site.run(binary, 'start', '--home', node.home);
    return addressesOf(node);
  },
};

const geth = (release: GethRelease): RealClient => ({
  preset: 'geth',
  client: `geth ${release}`,
  async start({ host, dir, run }) {
    await run((await ensureGethReleases())[release].path, ...gethArguments(dir));
    return { endpoints: { rpc: { url: `http://${host.ip}:8545` } } };
  },
});

const litecoin: RealClient = {
  preset: 'litecoin-core',
  client: 'Litecoin Core 0.21',
  async start({ host }) {
    const { dataDir, unit, cookie } = LITECOIN_ON_HOST;
    await installLitecoind(host, await litecoindBuild(''));
    await host.sh(`printf 'rpcbind=0.0.0.0\\nrpcallowip=${host.ip}/24\\n' >>${dataDir}/litecoin.conf
systemctl restart ${unit}`);
    const { subversion } = JSON.parse(await litecoinCli(host, '-rpcwait', 'getnetworkinfo'));
    if (!subversion.includes(':0.21.')) throw new Error(`Debian now has ${subversion}: update tested_with`);
    const file = join(host.root, cookie);
    return { endpoints: { rpc: { url: `http://${host.ip}:19443`, auth: { type: 'cookie', file } } } };
  },
};

/** With the clients of the upgrade test, the evidence for the presets' `tested_with`. */
export const REAL_CLIENTS: readonly RealClient[] = [
  cosmosSdk,
  cometbft('v0.38.17'),
  cometbft('v1.0.1'),
  geth('v1.16.9'),
  geth('v1.17.10'),
  litecoin,
];
