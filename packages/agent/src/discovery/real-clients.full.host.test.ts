import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_PORTS, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { installGeth } from '@hoodcloud/testkit/chains/geth-host';
import { installLitecoind, LITECOIN_ON_HOST, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { installForkd } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SdkNetwork } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { copyAgentTo, discoverOn, statusWith } from '../testing/discovery-on-host.ts';

const UNITS = ['forkd.service', 'geth.service', 'litecoind.service'];

describe.runIf(hostsAvailable())(
  'discovery on a host with an SDK chain, geth and litecoind',
  { timeout: 300_000 },
  () => {
    let lab: HostLab;
    let host: Host;
    let folder: string;

    beforeAll(async () => {
      folder = await mkdtemp(join(tmpdir(), 'discovery-'));
      lab = await createLab();
      host = await lab.up('host1');
      const [sdk, geth] = await Promise.all([ensureSdkReleases(['v1']), ensureGethReleases(), copyAgentTo(host)]);
      const network = await SdkNetwork.create(sdk.v1.path, folder, [
        { name: host.name, host: host.ip, ...DEFAULT_PORTS },
      ]);
      await installForkd(host, network.validators[0] as Validator, sdk.v1.path);
      await host.must('systemctl', 'start', 'forkd.service');
      await installGeth(host, geth['v1.16.9'].path);
      await installLitecoind(host, await litecoindBuild('v1'));
      await until(
        'a signed block',
        () => host.sh('grep \'"height": "[1-9]\' /var/lib/forkd/data/priv_validator_state.json'),
        120_000,
      );
    }, 900_000);

    afterAll(async () => {
      await lab?.clean();
      await rm(folder, { recursive: true, force: true });
    });

    const component = (name: string, preset: string, version: unknown, config: object) => ({
      name,
      preset,
      version,
      layout: 'file',
      services: [{ name: `${name}.service`, running: expect.any(Boolean) }],
      config: {
        binary_name: name,
        install_path: `/usr/local/bin/${name}`,
        data_dir: `/var/lib/${name}`,
        runtime: { type: 'systemd', unit: `${name}.service` },
        ...config,
      },
    });

    const expectedNodes = () =>
      [
        {
          chainId: 'forkd-1',
          nodeType: 'validator',
          only: component('forkd', 'cosmos-sdk', 'v1', {
            config_roots: ['/var/lib/forkd/config'],
            metrics_url: `http://${host.ip}:26660/metrics`,
            endpoints: { rpc: { url: `http://${host.ip}:26657` } },
          }),
        },
        {
          chainId: 'ethereum-dev',
          nodeType: 'full',
          only: component('geth', 'geth', 'v1.16.9', { endpoints: { rpc: { url: 'http://127.0.0.1:8545' } } }),
        },
        {
          chainId: 'litecoin-regtest',
          nodeType: 'full',
          only: component('litecoind', 'litecoin-core', expect.stringMatching(/^v0\.\d+\.\d+/), {
            config_roots: ['/var/lib/litecoind'],
            endpoints: {
              rpc: { url: LITECOIN_ON_HOST.rpcUrl, auth: { type: 'cookie', file: LITECOIN_ON_HOST.cookie } },
            },
          }),
        },
      ].map(({ only, ...node }) => ({ name: node.chainId, ...node, components: [only] }));

    it('finds all three without a question, restarts none, and writes a file that the agent works with', async () => {
      const pids = () => host.must('systemctl', 'show', '-p', 'MainPID,NRestarts', ...UNITS);
      const before = await pids();

      const found = await discoverOn(host);

      expect(found).toEqual({ nodes: expectedNodes(), questions: [], notes: [], code: 0 });
      expect(await pids()).toBe(before);
      const running = { components: [{ running: { checksum: expect.stringMatching(/^sha256:/) } }] };
      expect(await statusWith(host, found)).toMatchObject({ nodes: [running, running, running] });
    });

    it('finds the same from units and files when they are stopped, and asks whether the signer is a validator', async () => {
      await host.must('systemctl', 'stop', ...UNITS);
      const files = () => host.sh('find /var/lib/forkd /var/lib/geth /var/lib/litecoind -printf "%p %T@\\n" | sort');
      const before = await files();

      expect(await discoverOn(host)).toMatchObject({ questions: [{ id: 'forkd.service:type' }], code: 3 });
      const found = await discoverOn(host, '--answer', 'forkd:type=validator');

      expect(found).toEqual({ nodes: expectedNodes(), questions: [], notes: [], code: 0 });
      expect(await files()).toBe(before);
    });
  },
);
