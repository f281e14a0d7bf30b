import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { controlFile, INIT_DPKG, packFiles, type ReleaseFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agentCommand, LayoutLab } from '../layout-lab.ts';
import { nodeWithLibrary, partsNode } from './parts-node.ts';
import { PORT, ReleaseNode } from './release-node.ts';
import { javaSettings, tomcatArchive } from './tomcat.ts';

const SUCCEEDED = /^succeeded/;
const ROLLED_BACK = /^rolled_back: /;
const UNDONE = /^rolled_back ROLLED_BACK: .*cannot open the database/;

async function install(host: Host, files: Readonly<Record<string, Buffer | string>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) await host.writeFile(path, content, 0o755);
}

describe.skipIf(!hostsAvailable()).concurrent('a release of several files', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open({ ownUsr: true });
  }, 600_000);
  afterAll(() => lab?.dispose());

  it('three binaries that must match change in one stop, and go back in one undo', async () => {
    const host = await lab.hosts.up('three');
    const [v1, worker1, worker2] = await Promise.all([partsNode(1, '-DWORKERS'), partsNode(1), partsNode(2)]);
    await install(host, {
      '/usr/local/bin/dotd': v1,
      '/usr/local/bin/worker-a': worker1,
      '/usr/local/bin/worker-b': worker1,
    });
    const node = await ReleaseNode.start(lab, host, { installPath: '/usr/local/bin/dotd', v1 });
    const target_files = ['worker-a', 'worker-b'].map((path) => ({ path, ...node.publish(path, worker2) }));

    expect((await node.upgrade('bad', await partsNode(2, '-DBROKEN'), { target_files })).summary).toMatch(UNDONE);
    expect(await node.metrics()).toMatchObject({ release: 1 });

    const v2 = await partsNode(2, '-DWORKERS');
    const good = await node.upgrade('v2', v2, { target_files });
    expect(good.summary).toMatch(SUCCEEDED);
    expect(await node.metrics()).toMatchObject({ release: 2 });
    await node.untilVersion('v2');

    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect(await node.metrics()).toMatchObject({ release: 1 });
    expect((await host.must('ls', '-A', '/usr/local/bin')).trim().split('\n')).toEqual([
      'dotd',
      'worker-a',
      'worker-b',
    ]);

    const foreign = { target_files: [{ ...target_files[0], path: 'other-tool' }] };
    expect(JSON.stringify(await node.chain.plan(node.offer('foreign', v2, foreign)))).toMatch(
      /other-tool.*release_files/,
    );
  });

  it('binaries in releases/VERSION get a new directory, although the manifest names no layout', async () => {
    const host = await lab.hosts.up('versions');
    const [v1, worker1, worker2] = await Promise.all([partsNode(1, '-DWORKERS'), partsNode(1), partsNode(2)]);
    const files = (top: string, node: Buffer, worker: Buffer) => ({
      [`${top}/bin/validator`]: node,
      [`${top}/bin/worker-a`]: worker,
      [`${top}/bin/worker-b`]: worker,
    });
    await install(host, files('/opt/sol/releases/1/solana-release', v1, worker1));
    await host.sh('ln -s /opt/sol/releases/1/solana-release /opt/sol/active_release');
    const node = await ReleaseNode.start(lab, host, { installPath: '/opt/sol/active_release/bin/validator', v1 });
    const upgrade = async (version: string, option: string) =>
      node.upgrade(version, await packFiles(files('top', await partsNode(2, option), worker2)), {
        target_member: 'top/bin/validator',
      });
    const disk = async () =>
      (await host.sh('readlink /opt/sol/active_release; ls /opt/sol/releases')).trim().split('\n');

    expect((await upgrade('bad', '-DBROKEN')).summary).toMatch(UNDONE);
    expect(await disk()).toEqual(['/opt/sol/releases/1/solana-release', '1']);

    const good = await upgrade('v2', '-DWORKERS');
    expect(good.summary).toMatch(SUCCEEDED);
    expect(await disk()).toEqual(['/opt/sol/releases/2/solana-release', '1', '2']);
    await node.untilVersion('v2');

    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect(await disk()).toEqual(['/opt/sol/releases/1/solana-release', '1', '2']);
    expect(await node.metrics()).toMatchObject({ release: 1 });
  });

  it('a binary is tried against its new library, and the symlink returns to where it came from', async () => {
    const host = await lab.hosts.up('library');
    const home = '/srv/chain/cosmovisor';
    const [v1, v2, bad] = await Promise.all([nodeWithLibrary(1), nodeWithLibrary(2), nodeWithLibrary(3, '-DBROKEN')]);
    await install(host, { [`${home}/genesis/bin/chaind`]: v1.node, [`${home}/genesis/lib/libvm.so`]: v1.library });
    await host.sh(`mkdir ${home}/upgrades; ln -s genesis ${home}/current`);
    const node = await ReleaseNode.start(lab, host, {
      installPath: `${home}/current/bin/chaind`,
      v1: v1.node,
      service: `Environment=LD_LIBRARY_PATH=${home}/current/lib`,
      component: { releases_dir: `${home}/upgrades` },
    });
    const withLibrary = (release: string, library: Buffer) => ({
      link: 'replace',
      release,
      target_files: [{ path: '../lib/libvm.so', ...node.publish(`${release}.so`, library) }],
    });
    const current = async () => (await host.must('readlink', `${home}/current`)).trim();

    const started = await node.invocation();
    expect((await node.upgrade('mixed', v2.node, withLibrary('mixed', v1.library))).summary).toMatch(/vm_2/);
    expect(await node.invocation()).toBe(started);
    expect((await node.upgrade('bad', bad.node, withLibrary('bad', bad.library))).summary).toMatch(UNDONE);
    expect([await current(), await host.must('ls', '-A', `${home}/upgrades`)]).toEqual(['genesis', '']);

    const good = await node.upgrade('v2', v2.node, withLibrary('two', v2.library));
    expect(good.summary).toMatch(SUCCEEDED);
    expect([await current(), (await node.metrics()).release]).toEqual(['upgrades/two', 2]);
    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect([await current(), (await node.metrics()).release]).toEqual(['genesis', 1]);

    // The operator has prepared the library, and the manifest brings only the binary.
    await install(host, { [`${home}/upgrades/manual/lib/libvm.so`]: v2.library });
    const manual = await node.upgrade('v2-manual', v2.node, { link: 'replace', release: 'manual' });
    expect(manual.summary).toMatch(SUCCEEDED);
    expect(await node.rollBackOffline(manual)).toMatch(ROLLED_BACK);
    expect(await current()).toBe('genesis');
  });

  it('a zip without a top directory is installed as a whole, or refused', async () => {
    const host = await lab.hosts.up('zip');
    const v1 = await partsNode(1, '-DSPEC');
    await install(host, { '/opt/runner/runner': v1, '/opt/runner/spec.txt': '1', '/opt/runner/jwt.hex': 'mine' });
    const node = await ReleaseNode.start(lab, host, { installPath: '/opt/runner/runner', v1 });
    const zip = async (option: string) => packFiles({ runner: await partsNode(2, option), 'spec.txt': '2' }, 'zip');
    const whole = { target_member: 'runner', layout: 'directory' };

    const started = await node.invocation();
    const v2 = await zip('-DSPEC');
    expect((await node.upgrade('member', v2, { target_member: 'runner' })).summary).toMatch(
      /also changes \/opt\/runner\/spec.txt/,
    );
    expect(await node.invocation()).toBe(started);
    expect((await node.upgrade('bad', await zip('-DBROKEN'), whole)).summary).toMatch(UNDONE);
    expect(await node.metrics()).toMatchObject({ release: 1, spec: 1 });

    expect(JSON.stringify(await node.chain.plan(node.offer('v2', v2, whole)))).toContain('jwt.hex');
    const good = await node.chain.upgrade('v2');
    expect(good.summary).toMatch(SUCCEEDED);
    expect(await node.metrics()).toMatchObject({ release: 2, spec: 2 });
    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect(await node.metrics()).toMatchObject({ release: 1, spec: 1 });
    expect(await host.must('cat', '/opt/runner/jwt.hex')).toMatch(/^mine/);
  });

  it('Tomcat is upgraded as a directory behind a symlink, with its configuration and application', async ({
    expect,
  }) => {
    const host = await lab.hosts.up('tomcat', { binds: javaSettings() });
    const [old, next] = [await tomcatArchive('10.1.33'), await tomcatArchive('10.1.34')];
    await host.writeFile('/tmp/old.tar.gz', old);
    await host.writeFile('/tmp/next.tar.gz', next);
    await host.sh(`tar -C /opt -xf /tmp/old.tar.gz; ln -s apache-tomcat-10.1.33 /opt/tomcat; mkdir /opt/tomcat/own-apps
      sed -i 's/port="8080"/port="${PORT}"/; s/appBase="webapps"/appBase="own-apps"/' /opt/tomcat/conf/server.xml`);
    await install(host, {
      '/opt/apache-tomcat-10.1.33/bin/setenv.sh': 'CATALINA_OPTS=-XX:TieredStopAtLevel=1\n',
      '/opt/apache-tomcat-10.1.33/own-apps/ROOT/metrics.jsp':
        'height <%= System.currentTimeMillis() / 1000 %>\npatch <%= application.getServerInfo().replaceAll(".*[.]", "") %>\n',
    });
    await host.sh('chown -R nobody /opt/tomcat/');
    const node = await ReleaseNode.start(lab, host, {
      installPath: '/opt/tomcat/bin/catalina.sh',
      v1: Buffer.from(await host.must('base64', '/opt/tomcat/bin/catalina.sh'), 'base64'),
      args: 'run',
      metricsPath: '/metrics.jsp',
      service: 'SuccessExitStatus=143',
      component: { keep_files: ['conf/server.xml'] },
      runtime: { dry_start: { args: ['version'], timeout_seconds: 60 } },
    });
    const fields = { target_member: 'apache-tomcat-10.1.34/bin/catalina.sh', link: 'replace' };
    const without = async (jar: string) => {
      const packed = `cd $(mktemp -d); tar -xf /tmp/next.tar.gz; rm */${jar}; tar -c * | gzip -1 >/var/tmp/bad.tar.gz`;
      return Buffer.from(await host.sh(`${packed}; base64 /var/tmp/bad.tar.gz`), 'base64');
    };

    const started = await node.invocation();
    expect((await node.upgrade('no-main', await without('lib/catalina.jar'), fields)).summary).toMatch(/main class/);
    expect(await node.invocation()).toBe(started);
    expect((await node.upgrade('bad', await without('bin/bootstrap.jar'), fields)).summary).toMatch(
      /^rolled_back ROLLED_BACK: .*did not stay up/,
    );
    await lab.untilNode(host.name);
    await expect.poll(() => node.metrics(), { timeout: 120_000 }).toMatchObject({ patch: 33 });

    const good = await node.upgrade('v2', next, fields);
    expect(good.summary).toMatch(SUCCEEDED);
    expect(await node.metrics()).toMatchObject({ patch: 34 });
    await node.untilVersion('v2');

    await host.sh('rm -r /opt/apache-tomcat-10.1.33');
    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect(await node.metrics()).toMatchObject({ patch: 33 });
    await node.untilVersion('v1');

    // The symlink is moved by hand, and the JVM goes on running the old jars.
    await host.sh('ln -sfn v2 /opt/tomcat');
    await node.untilComponent(({ drift }) => drift === 'file_differs');
    expect((await node.upgrade('v2-again', next, fields)).summary).toMatch(/no backup can hold/);
  });

  it('a .deb is installed and rolled back as a package, and its scripts start nothing', async () => {
    const { host } = lab;
    const postinst =
      '#!/bin/sh\nunset SYSTEMD_OFFLINE\nsystemctl start node\nsystemctl is-active node >>/var/log/postinst || true\n';
    const deb = (version: string, binary: Buffer, more: ReleaseFiles = {}) =>
      packFiles({ ...controlFile('pkgd', version), 'usr/bin/pkgd': binary, ...more }, 'deb');
    const full = (setting: string) => ({
      'DEBIAN/postinst': postinst,
      'DEBIAN/conffiles': '/etc/pkgd.conf\n',
      'etc/pkgd.conf': setting,
    });
    const [v1, v2] = await Promise.all([partsNode(1), partsNode(2)]);
    await host.writeFile('/var/tmp/1.deb', await deb('1', v1, full('one')));
    await host.sh(
      `${INIT_DPKG}; dpkg -i /var/tmp/1.deb; rm /var/log/postinst; printf edited >/etc/pkgd.conf; apt-mark hold pkgd`,
    );
    const node = await ReleaseNode.start(lab, host, {
      installPath: '/usr/bin/pkgd',
      v1,
      component: { allow_packages: true },
    });
    const state = async () => [
      (await host.sh(`dpkg-query --list pkgd | awk 'END { print $1, $3 }'`)).trim(),
      (await node.metrics()).release,
      await host.must('cat', '/etc/pkgd.conf'),
    ];

    const started = await node.invocation();
    const needy = await deb('2', v2, controlFile('pkgd', '2', 'Depends: libabsent\n'));
    expect((await node.upgrade('needy', needy)).summary).toMatch(/Depends: libabsent/);
    expect(await node.invocation()).toBe(started);
    const failing = await deb('2', v2, { ...full('two'), 'DEBIAN/postinst': '#!/bin/sh\necho no user >&2\nexit 1\n' });
    expect((await node.upgrade('failing', failing)).summary).toMatch(/^rolled_back ROLLED_BACK: .*no user/);
    expect((await node.upgrade('bad', await deb('2', await partsNode(2, '-DBROKEN'), full('two')))).summary).toMatch(
      UNDONE,
    );
    expect(await state()).toEqual(['hi 1', 1, 'edited']);

    const good = await node.upgrade('v2', await deb('2', v2, full('two')));
    expect(good.summary).toMatch(SUCCEEDED);
    expect(await state()).toEqual(['hi 2', 2, 'edited']);
    expect(await node.rollBackOffline(good)).toMatch(ROLLED_BACK);
    expect(await state()).toEqual(['hi 1', 1, 'edited']);

    const again = await node.upgrade('v2-member', await deb('2', v2, full('two')), { target_member: 'usr/bin/pkgd' });
    expect(again.summary).toMatch(SUCCEEDED);
    expect(await agentCommand(host, 'rollback', '--yes')).toMatchObject({ code: 0 });
    expect(await state()).toEqual(['hi 1', 1, 'edited']);
    expect(new Set((await host.must('cat', '/var/log/postinst')).trim().split('\n'))).not.toContain('active');

    await host.writeFile('/var/tmp/2.deb', await deb('2', v2, full('two')));
    await host.sh('dpkg --force-confold -i /var/tmp/2.deb');
    await node.untilComponent((seen) => seen.drift !== null && seen.running_checksum !== seen.installed_checksum);
    expect((await node.upgrade('v3', await deb('3', await partsNode(3), full('two')))).summary).toMatch(
      /no backup can hold/,
    );
  });

  it('a .deb with scripts needs the permission of the host, and a plain one does not', async () => {
    const host = await lab.hosts.up('plain', { ownUsr: true });
    const [v1, v2] = await Promise.all([partsNode(1), partsNode(2)]);
    const deb = (version: string, binary: Buffer, more: ReleaseFiles = {}) =>
      packFiles({ ...controlFile('pkgd', version), 'usr/bin/pkgd': binary, ...more }, 'deb');
    await host.writeFile('/var/tmp/1.deb', await deb('1', v1));
    await host.sh(`${INIT_DPKG}; dpkg -i /var/tmp/1.deb`);
    const node = await ReleaseNode.start(lab, host, { installPath: '/usr/bin/pkgd', v1 });
    const scripted = await deb('2', v2, { 'DEBIAN/postinst': '#!/bin/sh\n' });
    expect((await node.upgrade('scripted', scripted)).summary).toMatch(/postinst.*allow_packages/);
    expect((await node.upgrade('v2', await deb('2', v2))).summary).toMatch(SUCCEEDED);
    expect(await host.must('dpkg-query', '--show', 'pkgd')).toMatch(/^pkgd\s2/);
  });
});
