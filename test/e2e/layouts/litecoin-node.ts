import { gzipSync } from 'node:zlib';
import { installLitecoind, LITECOIN_ON_HOST, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { tarArchive } from '@hoodcloud/testkit/docker-lab/tar-archive';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { releaseOf } from '../stack/tiny-release.ts';
import type { ChainFiles, LayoutLab } from './layout-lab.ts';

const { unit, binary, dataDir, rpcUrl, cookie } = LITECOIN_ON_HOST;

/** litecoind's entry in agent.yaml's `components`. */
export const LITECOIN_COMPONENT = {
  binary_name: 'litecoind',
  install_path: binary,
  data_dir: dataDir,
  endpoints: { rpc: { url: rpcUrl, auth: { type: 'cookie', file: cookie } } },
  runtime: { type: 'systemd', unit },
} as const;

/** Installs and starts litecoind as `v1`. @returns the files of its chain, which is judged by its own RPC */
export async function startLitecoin(host: Host): Promise<ChainFiles> {
  const build = await litecoindBuild('v1');
  await installLitecoind(host, build);
  const known_versions = [{ version: 'v1', checksum: releaseOf('v1', build).checksum }];
  const health = {
    probes: [
      { rpc: 'getblockchaininfo', values: { height: 'result.blocks', initial_sync: 'result.initialblockdownload' } },
      { rpc: 'getnetworkinfo', values: { network_active: 'result.networkactive' } },
    ],
    healthy_expression: 'metrics.network_active == 1',
    synced_expression: 'metrics.initial_sync == 0',
    height_metric: 'height',
    startup_timeout_seconds: 20,
  };
  return { profile: { binaries: [{ name: 'litecoind', known_versions }], health } };
}

/** Publishes a build in an archive laid out like upstream's. @returns the fields of its manifest */
export function publishLitecoin(lab: LayoutLab, version: string, build: Buffer) {
  const member = `litecoin-${version}/bin/litecoind`;
  const archive = gzipSync(tarArchive([{ name: member, content: { file: build } }]), { level: 1 });
  const { url, checksum } = lab.publish(`litecoin-${version}-x86_64-linux-gnu.tar.gz`, archive);
  return { binary_name: 'litecoind', target_url: url, target_checksum: checksum, target_member: member };
}
