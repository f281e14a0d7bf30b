import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber, clientVersion } from '@hoodcloud/testkit/chains/geth-rpc';
import { litecoinCli, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases, type SdkBinary } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { cometbftChain } from '../cometbft-chain-files.ts';
import { releaseOf } from '../stack/tiny-release.ts';
import { GETH_COMPONENT, publishGeth, startGeth } from './geth-node.ts';
import { LayoutLab } from './layout-lab.ts';
import { LITECOIN_COMPONENT, publishLitecoin, startLitecoin } from './litecoin-node.ts';

/** Starts an SDK chain with one validator. */
async function startForkd(host: Host, { path }: SdkBinary): Promise<Validator> {
  const folder = await mkdtemp(join(tmpdir(), 'three-clients-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const network = await SdkNetwork.create(path, folder, [{ name: host.name, host: host.ip, ...DEFAULT_PORTS }]);
  const validator = network.validators[0] as Validator;
  await installForkd(host, validator, path);
  await host.must('systemctl', 'start', FORKD_ON_HOST.unit);
  return validator;
}

describe.skipIf(!hostsAvailable())('a Cosmos SDK chain, geth and litecoind under one agent', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(() => lab?.dispose());

  it('are all upgraded at once, and each goes on making blocks', async () => {
    const { host } = lab;
    const { v1, v2 } = await ensureSdkReleases(['v1', 'v2']);
    const validator = await startForkd(host, v1);
    const binaries = [{ name: 'forkd', known_versions: [{ version: 'v1', checksum: `sha256:${v1.sha256}` }] }];
    const cosmos = lab.chain('cosmos', { profile: { binaries, health: cometbftChain('', 'systemd', true).health } });
    const ethereum = lab.chain('ethereum', await startGeth(host));
    const litecoin = lab.chain('litecoin', await startLitecoin(host));
    const forkd = {
      binary_name: 'forkd',
      install_path: FORKD_ON_HOST.binary,
      data_dir: FORKD_ON_HOST.home,
      metrics_url: validator.metricsUrl,
      runtime: { type: 'systemd', unit: FORKD_ON_HOST.unit },
    };
    await lab.joinNodes(host, [
      { name: 'cosmos', chain: cosmos, components: [forkd] },
      { name: 'ethereum', chain: ethereum, components: [GETH_COMPONENT] },
      { name: 'litecoin', chain: litecoin, components: [LITECOIN_COMPONENT] },
    ]);
    const { url, checksum } = lab.publish('forkd-v2', await readFile(v2.path));
    const litecoind = await litecoindBuild('v2');
    cosmos.offer('v2', { binary_name: 'forkd', target_url: url, target_checksum: checksum });
    ethereum.offer('v2', await publishGeth(lab));
    litecoin.offer('v2', publishLitecoin(lab, 'v2', litecoind));

    const outcomes = await Promise.all([
      cosmos.upgrade('v2'),
      ethereum.upgrade('v2', { acknowledge_state_risk: true }),
      litecoin.upgrade('v2'),
    ]);
    expect(outcomes.map(({ summary }) => summary)).toEqual(Array(3).fill(expect.stringMatching(/^succeeded/)));
    const times = (of: 'started_at' | 'ended_at'): number[] => outcomes.map(({ node }) => Date.parse(node[of] ?? ''));
    expect(Math.max(...times('started_at')), 'the upgrades overlap').toBeLessThan(Math.min(...times('ended_at')));

    const { rpcUrl } = gethUrls(host);
    expect(await rpc(validator.rpcUrl, 'abci_info')).toMatchObject({ response: { version: 'v2' } });
    expect(await clientVersion(rpcUrl)).toContain('v1.17.10');
    const running = await host.sh('sha256sum /proc/$(cat /run/litecoind/pid)/exe');
    expect(`sha256:${running}`).toContain(releaseOf('v2', litecoind).checksum);
    const heights = (): Promise<number[]> =>
      Promise.all([height(validator.rpcUrl), blockNumber(rpcUrl), litecoinCli(host, 'getblockcount').then(Number)]);
    const after = await heights();
    await until('a new block on each chain', async () => (await heights()).every((now, at) => now > (after[at] ?? 0)));
  });
});
