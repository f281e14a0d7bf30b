import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFile, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { type CometbftBinary, ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { HeightWatcher } from '@hoodcloud/testkit/chains/height-watcher';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHAIN, versionOf, writeCometbftChain } from './cometbft-chain-files.ts';
import { type FleetNode, joinFleet, runningSha256, startFleet } from './cometbft-fleet.ts';
import { ControlPlane } from './stack/control-plane.ts';
import { bundlePrograms, type Programs } from './stack/programs.ts';
import type { OfferedVersion } from './stack/real-chain.ts';
import { type Stores, sharedStores } from './stack/stores.ts';

const MINUTE = 60_000;
const NAMES = ['alpha', 'bravo', 'charlie', 'delta'];

describe.skipIf(!hostsAvailable())('a live chain on four systemd hosts', () => {
  let lab: HostLab;
  let folder: string;
  let artifacts: ArtifactServer;
  let programs: Programs;
  let stores: Stores;
  let plane: ControlPlane;
  let fleet: FleetNode[];
  let releases: Record<'v0.38.17' | 'v0.38.21' | 'v1.0.1', CometbftBinary>;

  beforeAll(async () => {
    releases = await ensureCometbftReleases(['v0.38.17', 'v0.38.21', 'v1.0.1']);
    const { 'v0.38.17': running, 'v0.38.21': patch, 'v1.0.1': major } = releases;
    folder = await mkdtemp(join(tmpdir(), 'live-chain-'));
    lab = await createLab();
    fleet = await startFleet(lab, NAMES, running.path, join(folder, 'network'));
    artifacts = await ArtifactServer.listen(lab.controlAddress);
    const plain = async (release: CometbftBinary): Promise<OfferedVersion> => ({
      ...versionOf(release),
      url: artifacts.publish(`cometbft-${release.release}`, await readFile(release.path)),
    });
    const targets = [await offerArchive(patch), await plain(major)];
    programs = await bundlePrograms();
    stores = await sharedStores();
    plane = await ControlPlane.start({ programs, ...stores, bind: lab.controlAddress, heartbeatSeconds: 2 });
    await writeCometbftChain(plane.configDir, running, targets);
    await joinFleet(fleet, plane, lab.controlAddress);
    await until('every node to be healthy and known by its version', async () => {
      const { items } = await plane.hoodctl.get<Page<NodeView>>('/nodes');
      return items.length === fleet.length && items.every((node) => isReady(node, running.release));
    });
  }, 10 * MINUTE);

  afterAll(async () => {
    await plane?.dispose();
    await stores?.dispose();
    programs?.dispose();
    await artifacts?.close();
    await lab?.clean();
    if (folder) await rm(folder, { recursive: true, force: true });
  });

  /** As its publisher ships it: a `.tar.gz` for each platform, with the binary in a folder. */
  async function offerArchive({ release, path }: CometbftBinary): Promise<OfferedVersion> {
    const member = `cometbft-${release}/cometbft`;
    await mkdir(join(folder, `cometbft-${release}`));
    await copyFile(path, join(folder, member));
    const archive = execFileSync('tar', ['-c', '-I', 'gzip -1', '-C', folder, member], { maxBuffer: 1 << 30 });
    const checksum = `sha256:${createHash('sha256').update(archive).digest('hex')}`;
    return { version: release, checksum, url: artifacts.publish(`cometbft-${release}.tar.gz`, archive), member };
  }

  const watch = () => new HeightWatcher(fleet.map(({ validator }) => validator.rpcUrl));
  const rowsOf = (id: string) =>
    plane.hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${id}/nodes`).then(({ items }) => items);

  async function rollOut(...flags: readonly string[]): Promise<{ code: number; rollout: RolloutDetail }> {
    const words = ['--chain', CHAIN, '--type', 'validator', ...flags, '--start', '--watch'];
    const { code, stderr } = await plane.hoodctl.run('rollout', 'create', ...words);
    const shown = await plane.hoodctl.run('rollout', 'status', 'latest', '--output', 'json');
    expect(shown.code, `${stderr}${shown.stderr}`).toBe(code); // both exit codes reflect the rollout's status
    return { code, rollout: JSON.parse(shown.stdout) as RolloutDetail };
  }

  it(
    'upgrades from v0.38.17 to v0.38.21, from an archive, one node at a time without halting',
    async () => {
      const watcher = watch();
      const { code, rollout } = await rollOut('--upgrade', 'v0.38.21', '--strategy', 'rolling', '--batch-size', '1');
      const seen = await watcher.stop();
      console.log('chain during the rollout:', JSON.stringify(seen));

      expect(rollout).toMatchObject({ status: 'completed', succeeded_nodes: 4, failed_nodes: 0 });
      expect(code).toBe(0);
      const prefetches = await plane.db
        .selectFrom('agent_commands')
        .select('outcome')
        .where('operation', '=', 'STAGE')
        .execute();
      expect(prefetches).toContainEqual({ outcome: 'completed' });
      const requests = artifacts.requestsFor('cometbft-v0.38.21.tar.gz');
      expect(requests.filter(({ method, range }) => method === 'GET' && !range)).toHaveLength(fleet.length);
      expect(seen.lastHeight - seen.firstHeight).toBeGreaterThan(10);
      expect(seen.longestPauseMs).toBeLessThanOrEqual(10_000);
      expect(seen.fewestUp).toBeGreaterThanOrEqual(3);
      for (const node of fleet) expect(await runningSha256(node), node.host.name).toBe(releases['v0.38.21'].sha256);
      for (const row of await rowsOf(rollout.id)) expect(row).toMatchObject({ status: 'succeeded', attempt_count: 1 });
    },
    10 * MINUTE,
  );

  it('rolls back to v0.38.17 from the backups on the hosts, without any download', async () => {
    const asked = artifacts.requests.length;
    await plane.hoodctl.does('rollout', 'rollback', 'latest', '--reason', 'shown to work');
    await until('every node to be back', async () => (await plane.hoodctl.latestRollout()).status === 'rolled_back');
    for (const node of fleet) expect(await runningSha256(node), node.host.name).toBe(releases['v0.38.17'].sha256);
    expect(artifacts.requests).toHaveLength(asked);
  });

  it(
    'rolls back the canary and pauses when v1.0.1 panics on its data',
    async () => {
      const before = await Promise.all(fleet.map((node) => runningSha256(node)));
      const watcher = watch();
      const { code, rollout } = await rollOut('--upgrade', 'v1.0.1', '--strategy', 'canary', '--canary-size', '1');
      const seen = await watcher.stop();

      expect(rollout).toMatchObject({ status: 'paused', status_reason: { code: 'canary_failed' } });
      expect(code).toBe(3);
      const rows = await rowsOf(rollout.id);
      expect(rows.map(({ status }) => status).sort()).toEqual(['pending', 'pending', 'pending', 'rolled_back']);
      expect(rows.find(({ status }) => status === 'rolled_back')?.error_message).toMatch(/panic|did not stay up/);
      expect(await Promise.all(fleet.map((node) => runningSha256(node)))).toEqual(before);
      expect(seen.longestPauseMs).toBeLessThanOrEqual(10_000);
      expect(seen.fewestUp).toBeGreaterThanOrEqual(3);
      expect((await plane.hoodctl.run('rollout', 'cancel', rollout.id)).code).toBe(0);
    },
    10 * MINUTE,
  );
});

/** The node is online and healthy, and runs this version. */
function isReady({ online, state, components }: NodeView, version: string): boolean {
  return online && state === 'healthy' && components.every((component) => component.binary_version === version);
}
