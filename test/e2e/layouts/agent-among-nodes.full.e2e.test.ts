import { AGENT_VERSION } from '@hoodcloud/agent/connection/agent-version';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AGENT, builtFile, installPackage, installTinyNode, writePackagedChain } from '../packaged-chain.ts';
import { releaseOf } from '../stack/tiny-release.ts';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, tinyChain, V1 } from './tiny-service.ts';

describe.skipIf(!hostsAvailable())('the packaged agent on a host with several nodes', () => {
  let lab: LayoutLab;
  let program: Buffer;
  beforeAll(async () => {
    program = await builtFile('agent-program');
    lab = await LayoutLab.open({ ownUsr: true });
  }, 600_000);
  afterAll(() => lab?.dispose());

  it('upgrades itself only after the upgrade of another node, and is removed with all of them', async () => {
    const { host } = lab;
    const shipped = releaseOf(AGENT_VERSION, program);
    writePackagedChain(lab.plane.configDir, [V1], shipped);
    await installTinyNode(host, V1);
    await installPackage(host, lab.plane, lab.artifacts);
    await host.sh(`systemctl stop ${AGENT}; ${AGENT} leave`);

    const { health } = tinyChain([]).profile;
    const binaries = [
      { name: 'owner', known_versions: [{ version: V1.version, checksum: V1.checksum }] },
      { name: AGENT, known_versions: [{ version: shipped.version, checksum: shipped.checksum }] },
    ];
    const ownerChain = lab.chain('owner', { profile: { binaries, health } });
    const otherChain = lab.chain('other', { ...tinyChain(['other']), runtime: { budgets: { stop_seconds: 300 } } });
    const owner = await startTinyService(lab, host, { name: 'owner' });
    const other = await startTinyService(lab, host, { name: 'other' });
    const runtime = { type: 'systemd', unit: `${AGENT}.service` };
    const agent = { binary_name: AGENT, install_path: `/usr/bin/${AGENT}`, data_dir: '/var/lib/hoodcloud', runtime };
    const nodes = [
      { name: 'other', components: [other.component] },
      { name: 'owner', components: [owner.component, agent] },
    ];
    await host.writeFile('/etc/hoodcloud/agent.yaml', lab.agentFile({ nodes }));
    await host.must(AGENT, 'join', '--node', 'other', '--token', await lab.register('other', otherChain));
    await host.must(AGENT, 'join', '--token', await lab.register('owner', ownerChain));
    await host.must('systemctl', 'start', AGENT);
    await Promise.all([lab.untilNode('other'), lab.untilNode('owner')]);

    await host.writeFile(`${other.dataDir}/slow`, '');
    const ofOther = await otherChain.start(offerTiny(lab, otherChain, { binary: 'other', version: 'v2' }));
    await until(
      'the other node to be stopping',
      async () => (await host.exec('ls', `${other.dataDir}/closing`)).code === 0,
    );
    const { url, checksum } = lab.publish('agent', Buffer.concat([program, Buffer.from('newer')]));
    const ofAgent = await ownerChain.start(
      ownerChain.offer('9.1.0', { binary_name: AGENT, target_url: url, target_checksum: checksum }),
    );
    const journal = (): Promise<string> => host.must('journalctl', '-u', AGENT, '-o', 'cat');
    await until('the command to reach the agent', async () => /"owner".*command received/.test(await journal()));
    await host.writeFile(`${other.dataDir}/may-stop`, '');

    expect((await otherChain.settled(ofOther)).summary).toMatch(/^succeeded/);
    expect((await ownerChain.settled(ofAgent)).summary).toMatch(/^succeeded/);
    expect(await journal()).toMatch(/"other".*command finished.*Stopping hoodcloud-agent/s);
    expect(await journal()).not.toContain('resuming after a restart');
    expect([owner.starts(), other.starts()]).toEqual([['v1 runs'], ['v1 runs', 'v2 runs']]);

    await host.must('dpkg', '--purge', AGENT);
    expect(await host.sh("find /etc/systemd /var/lib /srv -name '*hoodcloud*' -o -name .upgrade-backup")).toBe('');
  });
});
