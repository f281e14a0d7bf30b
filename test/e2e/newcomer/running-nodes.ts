import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { GETH_ON_HOST, gethUrls, installGeth } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber } from '@hoodcloud/testkit/chains/geth-rpc';
import { installLitecoind, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';

/** Starts an SDK chain at v1 with one validator. */
export async function runForkd(host: Host): Promise<Validator> {
  const { path } = (await ensureSdkReleases(['v1'])).v1;
  const folder = await mkdtemp(join(tmpdir(), 'newcomer-'));
  try {
    const network = await SdkNetwork.create(path, folder, [{ name: host.name, host: host.ip, ...DEFAULT_PORTS }]);
    const validator = network.validators[0] as Validator;
    await installForkd(host, validator, path);
    await host.must('systemctl', 'start', FORKD_ON_HOST.unit);
    return validator;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/**
 * Starts geth v1.16.9 on a database that v1.17.10 has compacted. Without that, v1.17.10 needs a hook, which only a
 * manifest in the config directory or a signed one may have.
 */
export async function runGeth(host: Host): Promise<void> {
  const releases = await ensureGethReleases();
  const { unit, user, dataDir } = GETH_ON_HOST;
  await installGeth(host, releases['v1.16.9'].path);
  await host.writeFile('/opt/geth-next', await readFile(releases['v1.17.10'].path), 0o755);
  await until("geth's first block", async () => (await blockNumber(gethUrls(host).rpcUrl)) > 0);
  await host.sh(`systemctl stop ${unit}
runuser -u ${user} -- /opt/geth-next db compact --datadir ${dataDir}
rm /opt/geth-next; systemctl start ${unit}`);
}

export async function runLitecoind(host: Host): Promise<void> {
  await installLitecoind(host, await litecoindBuild('v1'));
}
