import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type CometbftBinary, ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { COMETBFT_ON_HOST, installCometbft } from '@hoodcloud/testkit/chains/cometbft-host';
import { createNetwork, DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { until } from '@hoodcloud/testkit/until';
import type { MixedLab } from './mixed-lab.ts';
import { statefulSet } from './stateful-set.ts';

export const CHAIN = 'labchain';
export const PODS = ['validator-0', 'validator-1'];

export interface PodRelease extends CometbftBinary {
  /** By tag. */
  readonly image: string;
  readonly digest: string;
}

export interface MixedChain {
  readonly releases: Readonly<Record<'v0.38.17' | 'v0.38.21' | 'v1.0.1', PodRelease>>;
  /** Those of the hosts, then those of the pods. */
  readonly validators: readonly Validator[];
  /** The directory of each pod's volume. */
  readonly volumes: readonly string[];
}

/** A CometBFT chain on v0.38.17, with a validator on each host and two in a StatefulSet. The pods dial the hosts. */
export async function startMixedChain(lab: Pick<MixedLab, 'hosts' | 'cluster' | 'folder'>): Promise<MixedChain> {
  const { hosts, cluster, folder } = lab;
  const binaries = await ensureCometbftReleases(['v0.38.17', 'v0.38.21', 'v1.0.1']);
  const releases = {} as Record<keyof MixedChain['releases'], PodRelease>;
  for (const binary of Object.values(binaries)) {
    const name = `cometbft:${binary.release}`;
    const pinned = await cluster.registry.push(name, await programImage('cometbft', binary.path, '/data'));
    releases[binary.release] = {
      ...binary,
      image: `${cluster.registry.address}/${name}`,
      digest: pinned.split('@')[1],
    };
  }
  const first = releases['v0.38.17'];
  const places = [...hosts, ...PODS.map((name) => ({ name, ip: '0.0.0.0' }))].map(({ name, ip }) => ({
    name,
    host: ip,
    ...DEFAULT_PORTS,
  }));
  const validators = await createNetwork({ binary: first.path, dir: join(folder, 'chain'), places });
  for (const { home } of validators) {
    await edit(join(home, 'config/config.toml'), (toml) => toml.replace(/,\w+@0\.0\.0\.0:\d+/g, ''));
    await edit(join(home, 'config/genesis.json'), (json) => JSON.stringify({ ...JSON.parse(json), chain_id: CHAIN }));
  }
  for (const [index, host] of hosts.entries()) {
    await installCometbft(host, validators[index], first.path);
    await host.must('systemctl', 'start', COMETBFT_ON_HOST.unit);
  }
  const volumes = await Promise.all(
    validators
      .slice(hosts.length)
      .map(({ name, home }) => cluster.addVolume(name, { name: `data-${name}`, files: home })),
  );
  const container = {
    command: ['/usr/local/bin/cometbft', 'start', '--home', '/data'],
    readinessProbe: { httpGet: { port: 26657, path: '/health' }, periodSeconds: 2, timeoutSeconds: 10 },
  };
  await cluster.apply(statefulSet({ name: 'validator', image: first.image, replicas: 2, container, dataDir: '/data' }));
  const untilAllAt = (wanted: number) =>
    until(`every validator to be at height ${wanted}`, async () => {
      const pods = await Promise.all(PODS.map((name) => cluster.api.pod(name)));
      const addresses = [...hosts.map(({ ip }) => ip), ...pods.map((pod) => pod?.status?.podIP ?? '')];
      if (addresses.includes('')) return false;
      const heights = await Promise.all(addresses.map((ip) => height(`http://${ip}:${DEFAULT_PORTS.rpcPort}`)));
      return Math.min(...heights) >= wanted;
    });
  await untilAllAt(2);
  // v1.0.1 corrupts a database that was never reopened, unlike that of any real validator. A restart writes a table file.
  for (const host of hosts) await host.must('systemctl', 'restart', COMETBFT_ON_HOST.unit);
  await cluster.kubectl(`delete pod ${PODS.join(' ')}`);
  await untilAllAt((await height(validators[0].rpcUrl)) + 2);
  for (const volume of volumes) {
    await until('a table file', async () => (await readdir(join(volume, 'data/kvstore.db'))).join().includes('.ldb'));
  }
  await cluster.kubectl('rollout status statefulset/validator --timeout 5m');
  return { releases, validators, volumes };
}

async function edit(path: string, change: (text: string) => string): Promise<void> {
  await writeFile(path, change(await readFile(path, 'utf8')));
}
