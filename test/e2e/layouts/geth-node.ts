import { readFile } from 'node:fs/promises';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { GETH_ON_HOST, installGeth } from '@hoodcloud/testkit/chains/geth-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { ChainFiles, LayoutLab } from './layout-lab.ts';

/** geth's entry in agent.yaml's `components`. It has no `metrics_url`. */
export const GETH_COMPONENT = {
  binary_name: 'geth',
  install_path: GETH_ON_HOST.binary,
  data_dir: GETH_ON_HOST.dataDir,
  endpoints: { rpc: { url: 'http://127.0.0.1:8545' } },
  runtime: { type: 'systemd', unit: GETH_ON_HOST.unit },
} as const;

/** Installs and starts geth v1.16.9. @returns the files of its chain, which is judged by its own RPC */
export async function startGeth(host: Host): Promise<ChainFiles> {
  const { path, release, sha256 } = (await ensureGethReleases())['v1.16.9'];
  await installGeth(host, path);
  const health = {
    probes: [
      { rpc: 'eth_blockNumber', values: { height: 'result' } },
      { rpc: 'eth_syncing', values: { syncing: { path: 'result', type: 'flag' } } },
    ],
    healthy_expression: 'metrics.height > 0',
    synced_expression: 'metrics.syncing == 0',
    height_metric: 'height',
    startup_timeout_seconds: 30,
  };
  const known_versions = [{ version: release, checksum: `sha256:${sha256}` }];
  return { profile: { binaries: [{ name: 'geth', known_versions }], health } };
}

/**
 * Publishes v1.17.10, which opens the old database only after the hook has compacted it. The hook has no undo, so the
 * rollout needs `acknowledge_state_risk`. @returns the fields of its manifest
 */
export async function publishGeth(lab: LayoutLab) {
  const { path, release } = (await ensureGethReleases())['v1.17.10'];
  const { url, checksum } = lab.publish(`geth-${release}`, await readFile(path));
  const command = ['{binary}', 'db', 'compact', '--datadir', '{data_dir}'];
  const hooks = [{ name: 'db-compact', at: 'after_install', command, undo: 'none', repeatable: true }];
  return { binary_name: 'geth', target_version: release, target_url: url, target_checksum: checksum, hooks };
}
