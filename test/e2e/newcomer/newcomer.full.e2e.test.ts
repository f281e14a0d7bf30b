import { readFile } from 'node:fs/promises';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber, clientVersion } from '@hoodcloud/testkit/chains/geth-rpc';
import { litecoinCli } from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { createLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Tutorial } from '../../documents/tutorial.ts';
import { packTarball } from '../../package/installed-package.ts';
import { BUILDER_KEY, NewcomerLab } from './newcomer-lab.ts';
import { LITECOIN_VERSION } from './published-releases.ts';
import { runForkd, runGeth, runLitecoind } from './running-nodes.ts';

type AbciInfo = { response: { version: string } };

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
      const healthy = async () =>
        (await nodes()).filter(({ display_state }) => display_state === 'healthy').length === 3;

      await lab.type(operator, tutorial.command('npm install', { ...AS_ROOT, './$(npm pack --silent)': TARBALL }));
      const installed = await lab.type(operator, tutorial.command('server install', AS_ROOT));
      const [, line = ''] = /It contains a secret\.\n\n(.+)/.exec(installed) ?? [];
      await Promise.all(Object.values(hosts).map((host) => lab.type(host, line)));
      await untilOrExplain('the nodes to be shown as the tutorial says', healthy, nodes);
      await operator.sh(tutorial.command('name-version', { NODE: hosts.ethereum.name }));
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
      await untilOrExplain('three healthy nodes', healthy, nodes);
      expect(await lab.type(operator, forkd)).toContain('Nothing to do');

      await lab.type(hosts.litecoin, tutorial.command('rollback --dry-run'));
      await lab.type(hosts.litecoin, tutorial.command('rollback --yes'));
      expect(await hosts.litecoin.sh('tail -c 2 /proc/$(cat /run/litecoind/pid)/exe')).toBe('v1');

      const cosmos = { NODE: hosts.cosmos.name };
      const type = (part: string) => lab.type(operator, tutorial.command(part, cosmos));
      expect(await type('node list')).toMatch(/cosmos-1 .*healthy/);
      expect(await type('node show')).toContain('forkd-1');
      expect(await type('rollout nodes')).toContain('succeeded');
      await lab.type(hosts.cosmos, tutorial.command('doctor'));

      const forkdVersion = async () => ((await rpc(validator.rpcUrl, 'abci_info')) as AbciInfo).response.version;
      const upgradeTo = async (version: string, content: Buffer) => {
        await operator.writeFile('/opt/forkd', content, 0o755);
        return operator.exec('sh', '-lc', `hoodctl upgrade forkd-1 ${version} --file /opt/forkd --yes`);
      };
      // It passes the trial run, and exits at once as a node.
      const bad = await upgradeTo('v3', await readFile('/bin/true'));
      expect(bad.code, bad.stdout + bad.stderr).toBe(3);
      expect(await until('the old version to answer', forkdVersion)).toBe('v2');
      await type('rollout cancel');
      const good = await upgradeTo('v4', await readFile((await ensureSdkReleases(['v4'])).v4.path));
      expect(good.code, good.stdout + good.stderr).toBe(0);
      await type('rollout rollback');
      await until('the rollback', async () => (await forkdVersion()) === 'v2');

      const sentry = await machines.up('sentry-1', { ownUsr: true });
      await runForkd(sentry);
      expect(await type('join-command')).toContain('join.sh');
      const forFour = await lab.type(operator, new Tutorial('hard-fork-night').command('join-command'));
      await lab.type(sentry, `${/^.*join\.sh.*$/m.exec(forFour)?.[0]} --node-type sentry`);
      expect(await type('node list')).toMatch(/sentry-1 .* sentry /);
      process.stdout.write(`${bad.stderr}${bad.stdout}${lab.transcript.slice(8).join('\n')}`);
      expect(tutorial.skipped()).toEqual(['ssh -L 8080:127.0.0.1:8080 MACHINE']);
    },
    TIMEOUT_MS,
  );
});
