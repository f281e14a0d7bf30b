import { readFile } from 'node:fs/promises';
import type { SdkBinary } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { ChainParameters } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../cometbft-fleet.ts';
import { type SdkFleet, startSdkFleet } from './sdk-fleet.ts';

/**
 * The other operators hold three quarters of the stake, and our validator reaches them only through its sentries. Both
 * ends dial each link, because CometBFT now and then gives up on a peer that is down at its first dial, as at a fork.
 */
const LAYOUT = [
  { name: 'x', peers: ['y', 'z', 's1'] },
  { name: 'y', peers: ['x', 'z', 's1', 's2'] },
  { name: 'z', peers: ['x', 'y', 's2', 'rpc'] },
  { name: 's1', type: 'sentry', peers: ['x', 'y', 'val'] },
  { name: 's2', type: 'sentry', peers: ['y', 'z', 'val'] },
  { name: 'rpc', type: 'rpc', peers: ['z'] },
  { name: 'val', type: 'validator', peers: ['s1', 's2'] },
];

/** A validator behind two sentries, and an RPC node, among three validators of other operators. */
export function startSentryFleet(prefix: string, parameters: ChainParameters = {}): Promise<SdkFleet> {
  const profile = { node_types: ['validator', 'sentry', 'rpc'], watch: { governance: { poll_seconds: 1 } } };
  return startSdkFleet(prefix, profile, LAYOUT, parameters);
}

/** Lets the paused chain run into the fork. The other operators restart their validators when these halt. */
export async function runIntoFork({ chain }: SdkFleet, plan: string, release: SdkBinary): Promise<void> {
  const { binary, unit, planFile } = FORKD_ON_HOST;
  const others = chain.nodes.filter((_, index) => LAYOUT[index]?.type === undefined);
  const content = await readFile(release.path);
  for (const { host } of others) await host.writeFile(`${binary}.new`, content, 0o755);
  await chain.resume();
  const restart = async ({ host }: FleetNode) => {
    await until('the halt', async () => (await host.sh(`cat ${planFile} || true`)).includes(plan));
    await host.sh(`mv ${binary}.new ${binary}; systemctl restart ${unit}`);
  };
  await Promise.all(others.map(restart));
}
