import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { exitCount, FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { createLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Tutorial } from '../../documents/tutorial.ts';
import type { FleetNode } from '../cometbft-fleet.ts';
import { SdkChain } from '../sdk-chain/sdk-chain.ts';
import { writeManifest } from '../stack/chain-folder.ts';
import { Reader, startPlane } from './reader.ts';

describe.skipIf(!hostsAvailable())('the tutorial "Add a chain"', () => {
  it('describes three chains, and tests one of them on a node', { timeout: 1_200_000 }, async () => {
    const tutorial = new Tutorial('add-a-chain');
    const { v1, v2 } = await ensureSdkReleases(['v1', 'v2']);
    const lab = await createLab();
    onTestFinished(() => lab.clean());
    await mkdir(join(lab.dir, 'network'));
    const layout = [{ name: 'other-1' }, { name: 'trial-1', follower: true }];
    const chain = await SdkChain.start(lab, layout, v1.path, join(lab.dir, 'network'));
    const [other, trial] = chain.nodes as [FleetNode, FleetNode];
    const artifacts = await ArtifactServer.listen(lab.controlAddress);
    onTestFinished(() => artifacts.close());
    const plane = await startPlane(lab);
    const exported = join(lab.dir, 'exported');
    const manifest = 'upgrades/mychain/v2.yaml';
    const names = { NODE: 'trial-1', CHAIN: 'mychain', DIRECTORY: exported };
    const reader = new Reader(tutorial, plane, names);

    async function joinAs({ host }: FleetNode, chainId: string, checks: object): Promise<void> {
      const { binary, home, unit } = FORKD_ON_HOST;
      const component = {
        binary_name: 'noded',
        install_path: binary,
        data_dir: home,
        runtime: { type: 'systemd', unit },
      };
      const agent = {
        control_plane: { address: plane.gateway },
        state_dir: '/var/lib/hoodcloud',
        allow_http_hosts: [lab.controlAddress],
        components: [{ ...component, ...checks }],
      };
      await installAgent(host, JSON.stringify(agent), await plane.hoodctl.register(host.name, chainId, 'full'));
    }

    function offer(version: string, content: Buffer): void {
      writeManifest(plane.configDir, {
        upgrade_id: version,
        chain_profile_id: 'mychain',
        node_type: 'full',
        binary_name: 'noded',
        target_version: version,
        target_url: artifacts.publish(`${version}/noded`, content),
        target_checksum: `sha256:${createHash('sha256').update(content).digest('hex')}`,
      });
    }

    expect(await reader.types('preset list')).toContain('cosmos-sdk');
    expect(await reader.types('preset show')).toContain('comet_peers');
    await reader.saves('mychain/profile.yaml');
    await joinAs(trial, 'mychain', { endpoints: { rpc: { url: trial.validator.rpcUrl } } });
    // The node has one peer, which is enough for the preset but not for the page's rule.
    await reader.untilNode('trial-1', 'degraded');
    expect(await reader.types('node show')).toContain('metrics.comet_peers >= 3, where comet_peers is 1');
    await reader.saves('mychain/profile.yaml', { '>= 3': '>= 1\n  health_wait_seconds: 5' });
    await reader.untilNode('trial-1', 'healthy');
    await reader.types('chain export');
    expect(await readFile(join(exported, 'mychain/profile.yaml'), 'utf8')).toContain('extends: cosmos-sdk');

    await reader.saves('ethereum/profile.yaml');
    expect(await plane.hoodctl.does('chain', 'show', 'ethereum')).toMatch(/geth.*lighthouse/s);

    let height = 0;
    const metrics = createServer((_, response) =>
      response.end(`noded_peers 3\nnoded_syncing 0\nnoded_height ${++height}\n`),
    );
    await once(metrics.listen(0, lab.controlAddress), 'listening');
    onTestFinished(() => metrics.close().closeAllConnections());
    await reader.saves('otherchain/profile.yaml', { '9b1d…64 hex digits': v1.sha256 });
    await joinAs(other, 'otherchain', {
      metrics_url: `http://${lab.controlAddress}:${(metrics.address() as AddressInfo).port}/`,
    });
    await reader.untilNode('other-1', 'healthy', 'v1.9.2');

    await reader.saves('mychain/runtime.yaml');
    await mkdir(join(plane.configDir, 'upgrades/mychain'), { recursive: true });
    offer('v2', await readFile(v2.path));
    await reader.types('manifest lint', { names: { [manifest]: join(plane.configDir, manifest) } });
    expect(await reader.types('rollout create')).toMatch(/^Completed/m);
    await reader.types('rollout rollback');
    await until('the rollback to end', async () => (await plane.hoodctl.latestRollout()).status === 'rolled_back');
    expect(await trial.host.sh(`sha256sum ${FORKD_ON_HOST.binary}`)).toContain(v1.sha256);

    // The slow stop keeps the upgrade halfway until the agent has been killed.
    const slowStop = "[Service]\nExecStop=/bin/sh -c 'until [ -e /run/killed ]; do sleep 0.1; done'\n";
    await trial.host.writeFile(`/etc/systemd/system/${FORKD_ON_HOST.unit}.d/slow.conf`, slowStop);
    await trial.host.sh('systemctl daemon-reload');
    const killAgent = async () => {
      const state = () => trial.host.sh(`systemctl show -P ActiveState ${FORKD_ON_HOST.unit}`);
      await until('the stop', async () => (await state()).includes('deactivating'));
      await reader.typesOn(trial.host, 'systemctl kill');
      await trial.host.sh('touch /run/killed');
    };
    const [again] = await Promise.all([reader.types('rollout create'), killAgent()]);
    expect(again).toMatch(/^Completed/m);
    await reader.untilNode('trial-1', 'healthy', 'v2');

    const exits = await exitCount(trial.host);
    offer('v3', Buffer.from('<html>Not found</html>'));
    await reader.types('rollout create', { names: { v2: 'v3' }, exit: 3 });
    expect(await exitCount(trial.host)).toBe(exits);
    expect(tutorial.skipped()).toEqual([]);
  });
});
