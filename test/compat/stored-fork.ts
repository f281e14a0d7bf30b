import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { expect } from 'vitest';
import { manifestFor } from '../e2e/stack/chain-folder.ts';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { tinyRelease } from '../e2e/stack/tiny-release.ts';
import { FORK_HEIGHT } from './api-answers.ts';
import { type Installation, poll } from './installation.ts';
import { expectCompleted, type Place } from './stored-rollouts.ts';

const PLAN = 'v2';

/** A fork as 0.2.0 stored it: a manifest for each node type, and a rollout that has armed only the validator. */
export interface StoredFork {
  readonly upcomingId: string;
  readonly rolloutId: string;
  readonly validator: TinyHost;
  readonly rpc: TinyHost;
}

/** Also stores a policy, and a pushed manifest that exists only in the snapshot of the chain's files. */
export async function storeFork({ site, releases }: Place, chain: string): Promise<StoredFork> {
  const { hoodctl } = site;
  const [rpc, validator] = (await site.addChain(chain, 2, ['rpc'])) as [TinyHost, TinyHost];
  const policy = { kind: 'automatic_upgrade', name: chain, spec: { scope: { chains: [chain] }, forks: {} } };
  await hoodctl.does('apply', '-f', site.writeFile(`${chain}-policy.yaml`, policy));
  const later = manifestFor(chain, tinyRelease('v3'), 'https://releases.example.org/v3');
  await hoodctl.does('manifest', 'push', site.writeFile(`${chain}-v3.yaml`, later));

  const { content, checksum } = tinyRelease('v2');
  const platform = `linux/${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const url = releases.kept.publish(`${chain}/v2`, content);
  const file = ['--artifact', `${platform}=${url}`, '--checksum', `${platform}=${checksum}`];
  await hoodctl.does('upcoming', 'announce', chain, 'v2', '--plan', PLAN, '--height', `${FORK_HEIGHT}`, ...file);
  const adopted = await hoodctl.asks<UpcomingUpgradeView>('upcoming', 'adopt', `${chain}/${PLAN}`);
  expect(adopted.manifests.map(({ node_type }) => node_type).sort()).toEqual(['rpc', 'validator']);
  const rolloutId = await arm(site, adopted, 'validator');
  await poll('the calendar to follow', async () => {
    const { nodes, automatic } = await hoodctl.get<UpcomingUpgradeView>(`/upcoming-upgrades/${adopted.id}`);
    return nodes.staged === 1 && automatic !== null;
  });
  await poll('the validator to be armed', async () => (await site.nodesOf(rolloutId))[0]?.staged?.state === 'armed');
  return { upcomingId: adopted.id, rolloutId, validator, rpc };
}

/** Starts a rollout of the type's adopted manifest. @returns its id */
async function arm({ hoodctl }: Installation, upgrade: UpcomingUpgradeView, type: string): Promise<string> {
  const manifest = upgrade.manifests.find(({ node_type }) => node_type === type)?.upgrade_id ?? '';
  const words = ['--chain', upgrade.chain_profile_id, '--type', type, '--upgrade', manifest];
  const { id } = await hoodctl.asks<{ id: string }>('rollout', 'create', ...words);
  await hoodctl.does('rollout', 'start', id);
  return id;
}

/** Halts the chain. The armed validator must cross, and then the RPC node by the manifest of its own type. */
export async function expectForkCrossed(site: Installation, fork: StoredFork): Promise<void> {
  const { validator, rpc } = fork;
  for (const host of [validator, rpc]) {
    expect(host.journal('starts')).toEqual(['v1 runs']);
    site.exporter.haltAt(host.dataDir, FORK_HEIGHT - 1);
    writeFileSync(join(host.dataDir, 'upgrade-info.json'), JSON.stringify({ name: PLAN, height: FORK_HEIGHT }));
  }
  const cross = async (id: string, host: TinyHost) => {
    await poll(`${host.name} to swap`, async () => {
      if (host.journal('starts').length === 2) return true;
      throw new Error(JSON.stringify(await site.nodesOf(id)));
    });
    site.exporter.skipBlocks(host.dataDir, FORK_HEIGHT);
    await expectCompleted(site, { id, hosts: [host] });
  };
  const upgrade = () => site.hoodctl.get<UpcomingUpgradeView>(`/upcoming-upgrades/${fork.upcomingId}`);
  await cross(fork.rolloutId, validator);
  await cross(await arm(site, await upgrade(), 'rpc'), rpc);
  await poll('the calendar entry to be done', async () => (await upgrade()).state === 'done');
}
