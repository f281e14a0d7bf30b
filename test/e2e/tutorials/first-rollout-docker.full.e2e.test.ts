import { join } from 'node:path';
import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { putHome } from '@hoodcloud/testkit/chains/cometbft-host';
import { createNetwork, DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { createDockerLab, dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { until } from '@hoodcloud/testkit/until';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Tutorial } from '../../documents/tutorial.ts';
import { Reader, startPlane } from './reader.ts';

const EXAMPLE_DIGESTS = {
  old: 'sha256:8355f83c5b698f46ade5ac5bb5dda22d4f70e70a72904e6ecf45ca014d6c0eb8',
  new: 'sha256:49347389b3c33c5e92dce0c75a123df514abb244d8dc32462a393f09c71918eb',
};
const digestIn = (text: string): string => /sha256:\w{64}/.exec(text)?.[0] ?? '';

describe.skipIf(!dockerAvailable())('the tutorial "Your first rollout, in Docker"', () => {
  it('moves CometBFT to a new image, and back on the host', { timeout: 1_200_000 }, async () => {
    const tutorial = new Tutorial('first-rollout-docker');
    const releases = await ensureCometbftReleases(['v0.38.17', 'v0.38.21']);
    const { lab, host } = await createDockerLab('docker-1');
    onTestFinished(() => lab.clean());
    const push = async (release: keyof typeof releases) =>
      lab.registry.push(`cometbft:${release}`, await programImage('cometbft', releases[release].path, '/data'));
    const [first, second] = [await push('v0.38.17'), await push('v0.38.21')];
    const places = [{ name: host.name, host: '0.0.0.0', ...DEFAULT_PORTS }];
    const [validator] = await createNetwork({
      binary: releases['v0.38.17'].path,
      dir: join(lab.hosts.dir, 'network'),
      places,
    });
    await putHome(host, validator as Validator, '/var/lib/cometbft', '1000:1000');
    const plane = await startPlane(lab.hosts);
    const reader = new Reader(tutorial, plane, { 'registry.example.org': first.split('/')[0] ?? '' });
    const runningImage = async () => digestIn(await reader.typesOn(host, 'docker image inspect'));

    await reader.typesOn(host, 'docker run');
    const digest = await runningImage();
    expect(digest).toBe(digestIn(first));
    await reader.saves('dockerchain/profile.yaml', { [EXAMPLE_DIGESTS.old]: digest });
    await reader.saves('dockerchain/runtime.yaml');

    // This control plane has no TLS; the newcomer test joins one that has.
    const agentFile = tutorial.file('# agent.yaml', { '198.18.2.1:9090': plane.gateway, '  tls:': '  # tls:' });
    await installAgent(host, agentFile, await plane.hoodctl.register(host.name, 'dockerchain', 'validator'));
    await reader.untilNode(host.name, 'healthy', 'v0.38.17');

    await reader.saves('upgrades/dockerchain/v0.38.21.yaml', { [EXAMPLE_DIGESTS.new]: digestIn(second) });
    expect(await reader.types('rollout plan', { exit: 4 })).toContain('v0.38.17 (1 node) → v0.38.21');
    expect(await reader.types('rollout create')).toMatch(/^Completed/m);
    expect(await runningImage()).toBe(digestIn(second));

    await until('the old container to be removed', async () => (await host.sh('docker ps -aq | wc -l')).trim() === '1');
    await host.sh(`yes | ${tutorial.command('docker system prune')}`);
    await lab.registry.stop();
    await reader.typesOn(host, 'hoodcloud-agent rollback');
    await reader.untilNode(host.name, 'healthy', 'v0.38.17');

    await lab.registry.start();
    expect(await reader.types('--image', { more: ['--allow-http', '--replace', '--yes'] })).toMatch(/^Completed/m);
    await reader.untilNode(host.name, 'healthy', 'v0.38.21');
    // That is a remark about Compose, which the Docker adapter's tests cover.
    expect(tutorial.skipped()).toEqual(['docker compose up']);
  });
});
