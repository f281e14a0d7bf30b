import { join } from 'node:path';
import { DEFAULT_PORTS } from '@hoodcloud/testkit/chains/cometbft-network';
import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { SdkChain } from '../sdk-chain/sdk-chain.ts';
import { sharedStores } from '../stack/stores.ts';
import { MixedLab, ROLLOUT_MS } from './mixed-lab.ts';
import { ON_DELETE, statefulSet } from './stateful-set.ts';

const SENTRIES = ['sentry-0', 'sentry-1'];
const PLAN = 'V2 Lambda';
const all = (version: string) => Object.fromEntries(['val', ...SENTRIES].map((name) => [name, version]));

describe.skipIf(!hostsAvailable())('a Cosmos SDK validator on a host, with its sentries in pods', () => {
  const lab = new MixedLab();
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await lab.evidence());
  }, 120_000);
  afterAll(() => lab.dispose(), 600_000);

  it('crosses a governance fork, although a disruption budget allows no eviction', async () => {
    const { v1, v2 } = await ensureSdkReleases(['v1', 'v2']);
    await lab.open(['val'], await sharedStores());
    const {
      cluster,
      hosts: [host],
      plane: { hoodctl },
    } = lab;
    const [first, second] = [v1, v2].map(({ release }) => `${cluster.registry.address}/forkd:${release}`);
    for (const { release, path } of [v1, v2])
      await cluster.registry.push(`forkd:${release}`, await programImage('forkd', path, '/data'));
    const network = await SdkNetwork.create(v1.path, join(lab.folder, 'chain'), [
      { name: 'val', host: host.ip, peers: [], ...DEFAULT_PORTS },
      ...SENTRIES.map((name) => ({ name, host: '0.0.0.0', follower: true, peers: ['val'], ...DEFAULT_PORTS })),
    ]);
    const [validator, ...sentries] = network.validators;
    await installForkd(host, validator, v1.path);
    await host.must('systemctl', 'start', FORKD_ON_HOST.unit);
    for (const { name, home } of sentries) await cluster.addVolume(name, { name: `data-${name}`, files: home });
    const container = { args: ['start', '--home', '/data', '--log_no_color'] };
    await cluster.apply(
      statefulSet({ name: 'sentry', image: first, replicas: 2, container, dataDir: '/data', spec: ON_DELETE }),
    );
    await cluster.kubectl('create poddisruptionbudget sentries --selector app=sentry --min-available 2');
    await cluster.kubectl('annotate statefulset sentry hoodcloud.io/client=cosmos-sdk hoodcloud.io/node-type=sentry');
    await cluster.kubectl('label statefulset sentry hoodcloud.io/managed=true');
    await lab.joinHost(host);
    await lab.installAgent();
    await lab.untilHealthy(all('v1'));

    const chain = new SdkChain([{ host, validator }], network);
    const fork = await chain.passProposal(PLAN);
    const flags = ['--fork-plan', PLAN, '--fork-height', String(fork), '--health-wait', '10s', '--yes', '--no-watch'];
    await hoodctl.does('upgrade', 'forkd-1', 'v2', '--file', v2.path, '--image', second, '--allow-http', ...flags);
    const rollout = await hoodctl.latestRollout();
    const armed = async () => (await lab.rows(rollout)).filter(({ staged }) => staged?.state === 'armed');
    await until('all three nodes to be armed', async () => (await armed()).length === 3, ROLLOUT_MS);
    expect(await chain.heights()).toEqual([fork - 1]);
    const pods = () => Promise.all(SENTRIES.map((name) => cluster.api.pod(name)));
    expect((await pods()).map((pod) => pod?.spec?.containers[0].image)).toEqual([first, first]);

    await chain.resume();
    expect((await lab.untilSettled()).status).toBe('completed');
    await lab.untilHealthy(all('v2'));
    for (const pod of await pods())
      await until('a sentry to pass the fork', async () => (await height(`http://${pod?.status?.podIP}:26657`)) > fork);
    expect((await cluster.api.statefulSet('sentry')).spec?.template.spec?.containers[0].image).toContain(`${second}@`);
    console.log(
      (await lab.rows(rollout)).map((row) => `${row.node_name} was down for ${row.downtime_ms} ms`).join(', '),
    );
  });
});
