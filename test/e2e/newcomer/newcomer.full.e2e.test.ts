import { readFile } from 'node:fs/promises';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber, clientVersion } from '@hoodcloud/testkit/chains/geth-rpc';
import { litecoinCli } from '@hoodcloud/testkit/chains/litecoin-host';
import { createLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Tutorial } from '../../documents/tutorial.ts';
import { packTarball } from '../../package/installed-package.ts';
import { BUILDER_KEY, NewcomerLab } from './newcomer-lab.ts';
import { LITECOIN_VERSION } from './published-releases.ts';
import { runForkd, runGeth, runLitecoind } from './running-nodes.ts';

const TIMEOUT_MS = 1_800_000;

const tutorial = new Tutorial('first-rollout-systemd');
const AS_ROOT = { 'sudo ': '' };
const TARBALL = '/opt/hoodcloud-rollout.tgz';
const withPreset = (release: string) =>
  tutorial.command('upgrade ethereum-hoodi', { 'ethereum-hoodi v1.17.1': release });

describe.skipIf(!hostsAvailable())("a newcomer's path, with the installed package", () => {
  it(
    'takes eight commands and no file to a finished upgrade of three chains',
    async () => {
      const machines = await createLab();
      onTestFinished(() => machines.clean());
      const [lab, tarball] = await Promise.all([NewcomerLab.open(machines), packTarball(machines.dir)]);
      onTestFinished(() => lab.releases.close());
      const { operator, hosts } = lab;
      await operator.writeFile(TARBALL, await readFile(tarball));
      const [validator] = await Promise.all([
        runForkd(hosts.cosmos),
        runGeth(hosts.ethereum),
        runLitecoind(hosts.litecoin),
      ]);
      const { rpcUrl } = gethUrls(hosts.ethereum);
      const heights = (): Promise<number[]> =>
        Promise.all([
          height(validator.rpcUrl),
          blockNumber(rpcUrl),
          litecoinCli(hosts.litecoin, 'getblockcount').then(Number),
        ]);
      await until('blocks on each chain', async () => (await heights()).every((one) => one > 1));
      const nodes = async (): Promise<NodeView[]> =>
        JSON.parse(await operator.must('hoodctl', 'node', 'list', '--output', 'json'));

      await lab.type(operator, tutorial.command('npm install', { ...AS_ROOT, './$(npm pack --silent)': TARBALL }));
      const installed = await lab.type(operator, tutorial.command('server install', AS_ROOT));
      const [, line = ''] = /It contains a secret\.\n\n(.+)/.exec(installed) ?? [];
      await Promise.all(Object.values(hosts).map((host) => lab.type(host, line)));
      const forkd = `${tutorial.command('--github', { mychain: 'forkd', 'v2.0.0': 'v2' })} --yes`;
      expect(await lab.type(operator, forkd)).toMatch(/^Completed/m);
      await Promise.all([
        lab.type(operator, `${withPreset('ethereum-dev v1.17.10')} --key ${BUILDER_KEY} --yes`),
        lab.type(operator, `${withPreset(`litecoin-regtest v${LITECOIN_VERSION}`)} --yes`),
      ]);
      process.stdout.write(lab.transcript.join('\n'));
      expect(lab.transcript).toHaveLength(8);

      expect(await rpc(validator.rpcUrl, 'abci_info')).toMatchObject({ response: { version: 'v2' } });
      expect(await clientVersion(rpcUrl)).toContain('v1.17.10');
      expect(await hosts.litecoin.sh('tail -c 2 /proc/$(cat /run/litecoind/pid)/exe')).toBe('v2');
      const after = await heights();
      await until('a new block on each chain', async () =>
        (await heights()).every((now, at) => now > (after[at] ?? 0)),
      );
      const healthy = async () =>
        (await nodes()).filter(({ display_state }) => display_state === 'healthy').length === 3;
      await untilOrExplain('three healthy nodes', healthy, nodes);
      expect(await lab.type(operator, forkd)).toContain('Nothing to do');

      await lab.type(hosts.litecoin, tutorial.command('rollback --dry-run'));
      await lab.type(hosts.litecoin, tutorial.command('rollback --yes'));
      expect(await hosts.litecoin.sh('tail -c 2 /proc/$(cat /run/litecoind/pid)/exe')).toBe('v1');
    },
    TIMEOUT_MS,
  );
});
