import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PresetName } from '@hoodcloud/contracts/presets/presets';
import { avalancheHeight, ensureAvalanchego, runAvalanchego } from '@hoodcloud/testkit/chains/avalanche-host';
import { ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { installCometbft } from '@hoodcloud/testkit/chains/cometbft-host';
import { createNetwork, DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { ensureGeth } from '@hoodcloud/testkit/chains/geth-binaries';
import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber } from '@hoodcloud/testkit/chains/geth-rpc';
import { litecoinCli, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import {
  beaconUrl,
  installLodestar,
  lodestarRelease,
  startBeaconNode,
  startValidatorClient,
} from '@hoodcloud/testkit/chains/lodestar-host';
import { DEBIAN_MONEROD, moneroHeight, runMonerod } from '@hoodcloud/testkit/chains/monero-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { runForkd, runGeth, runLitecoind } from '../newcomer/running-nodes.ts';
import {
  type Publish,
  publishAvalanchego,
  publishCometbft,
  publishForkd,
  publishGeth,
  publishLitecoin,
  publishLodestar,
  publishMonero,
} from './release-sites.ts';

export interface Surroundings {
  /** A directory that is removed after the tests. */
  readonly dir: string;
  /** Starts the lab's one beacon chain, unless it runs already. */
  beaconChain(): Promise<Host>;
}

/** A real client on a private chain. Lab hosts have no route out, and no client is given a seed or a bootnode. */
export interface UpgradedClient {
  readonly preset: PresetName;
  /** As in the preset's `tested_with`. */
  readonly runs: readonly string[];
  readonly unit: string;
  /** What discovery must find. */
  readonly found: { readonly chain: string; readonly type: string; readonly version: RegExp };
  /** What the operator appends to the join line. */
  readonly joinFlags?: string;
  readonly upgradeFlags?: readonly string[];
  /** The release is signed, by the lab's key instead of the project's. */
  readonly isSigned?: true;
  /** It has no height of its own. */
  readonly onlySigns?: true;
  readonly nextVersion: string;
  nextBinary(): Promise<Buffer>;
  readonly publish: Publish;
  start(host: Host, around: Surroundings): Promise<unknown>;
  /** Asks the client itself for its height, or for the number of its signatures if it only signs. */
  progress(host: Host): Promise<number>;
}

/** Where only one release is at hand, the next is a copy that runs the same and has another hash. */
async function changedCopy(path: string): Promise<Buffer> {
  return Buffer.concat([await readFile(path), Buffer.from('next')]);
}

const cometHeight = ({ ip }: Host): Promise<number> => height(`http://${ip}:26657`);

export const UPGRADED_CLIENTS: readonly UpgradedClient[] = [
  {
    preset: 'cosmos-sdk',
    runs: ['a Cosmos SDK v0.55 chain'],
    unit: 'forkd',
    found: { chain: 'forkd-1', type: 'validator', version: /^v1$/ },
    upgradeFlags: ['--github', 'example/forkd'],
    nextVersion: '2',
    nextBinary: async () => readFile((await ensureSdkReleases(['v2'])).v2.path),
    publish: publishForkd,
    start: runForkd,
    progress: cometHeight,
  },
  {
    preset: 'cometbft',
    runs: ['CometBFT v0.38.17', 'CometBFT v0.38.21'],
    unit: 'cometbft',
    found: { chain: 'comet-1', type: 'validator', version: /^v0\.38\.17$/ },
    nextVersion: '0.38.21',
    nextBinary: async () => readFile((await ensureCometbft('v0.38.21')).path),
    publish: publishCometbft,
    async start(host, { dir }) {
      const { path } = await ensureCometbft('v0.38.17');
      const places = [{ name: host.name, host: host.ip, ...DEFAULT_PORTS }];
      const [validator] = await createNetwork({ binary: path, dir: await mkdtemp(join(dir, 'comet-')), places });
      await installCometbft(host, validator as Validator, path);
      await host.sh(`sed -i 's/"chain_id": ".*"/"chain_id": "comet-1"/' /var/lib/cometbft/config/genesis.json
systemctl start cometbft`);
    },
    progress: cometHeight,
  },
  {
    preset: 'geth',
    runs: ['geth v1.16.9', 'geth v1.17.10'],
    unit: 'geth',
    found: { chain: 'ethereum-dev', type: 'full', version: /^v1\.16\.9$/ },
    isSigned: true,
    nextVersion: '1.17.10',
    nextBinary: async () => readFile((await ensureGeth('v1.17.10')).path),
    publish: publishGeth,
    start: runGeth,
    progress: (host) => blockNumber(gethUrls(host).rpcUrl),
  },
  {
    preset: 'litecoin-core',
    runs: ['Litecoin Core 0.21'],
    unit: 'litecoind',
    found: { chain: 'litecoin-regtest', type: 'full', version: /^v0\.21\./ },
    isSigned: true,
    nextVersion: '0.21.99',
    nextBinary: () => litecoindBuild('next'),
    publish: publishLitecoin,
    start: runLitecoind,
    progress: async (host) => Number(await litecoinCli(host, 'getblockcount')),
  },
  {
    preset: 'monero',
    runs: ['Monero 0.18'],
    unit: 'monerod',
    found: { chain: 'monero-regtest', type: 'full', version: /^v0\.18\.\d+\.\d+$/ },
    isSigned: true,
    nextVersion: '0.18.99.0',
    nextBinary: () => changedCopy(DEBIAN_MONEROD),
    publish: publishMonero,
    start: runMonerod,
    progress: moneroHeight,
  },
  {
    preset: 'avalanchego',
    runs: ['AvalancheGo v1.13.5'],
    unit: 'avalanchego',
    found: { chain: 'avalanche-local', type: 'full', version: /^v1\.13\.5$/ },
    // Every node has a staking key, so discovery asks.
    joinFlags: '--answer avalanchego:type=full',
    isSigned: true,
    nextVersion: '1.13.99',
    nextBinary: async () => changedCopy((await ensureAvalanchego()).path),
    publish: publishAvalanchego,
    start: runAvalanchego,
    progress: avalancheHeight,
  },
  // Both releases of Lodestar are launchers of the same npm package. Each row names its chain to keep the rollouts apart.
  {
    preset: 'lodestar',
    runs: ['Lodestar v1.5.1'],
    unit: 'beacon',
    found: { chain: 'beacon-dev', type: 'full', version: /^v1\.5\.1$/ },
    joinFlags: '--chain beacon-dev',
    nextVersion: '1.5.98',
    nextBinary: async () => lodestarRelease('v1.5.98'),
    publish: publishLodestar,
    async start(host, { beaconChain }) {
      await installLodestar(host, lodestarRelease('v1.5.1'));
      await startBeaconNode(host, await beaconChain());
    },
    async progress(host) {
      const head = await host.must('curl', '-sf', `${beaconUrl(host)}/eth/v1/beacon/headers/head`);
      return Number(JSON.parse(head).data.header.message.slot);
    },
  },
  {
    preset: 'lodestar-validator',
    runs: ['Lodestar v1.5.1'],
    unit: 'validator',
    found: { chain: 'validator-dev', type: 'validator', version: /^v1\.5\.1$/ },
    joinFlags: '--chain validator-dev',
    onlySigns: true,
    nextVersion: '1.5.99',
    nextBinary: async () => lodestarRelease('v1.5.99'),
    publish: publishLodestar,
    async start(host, { beaconChain }) {
      await installLodestar(host, lodestarRelease('v1.5.1'));
      await startValidatorClient(host, '18..23', beaconUrl(await beaconChain()));
    },
    progress: async (host) => Number(await host.sh('journalctl -u validator | grep -c "Published attestations"')),
  },
];
