import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
import { type InstalledPackage, installPackage } from './installed-package.ts';

const SET_UP_MS = 1_200_000;

describe.runIf(hostsAvailable())('the installed tarball, on a host without the checkout or a network', () => {
  let installed: InstalledPackage;
  let lab: HostLab;
  let host: Host;
  let environment: string;

  const asRoot = (command: string) => host.sh(`${environment}; cd; ${command}`);
  const asUser = (command: string) => host.must('runuser', '-l', 'operator1', '-c', `${environment}; ${command}`);

  beforeAll(async () => {
    installed = await installPackage();
    const temporal = realpathSync(process.env.HOODCLOUD_TEMPORAL_BIN ?? '');
    const inside = `/opt/tools/${basename(temporal)}`;
    environment = `export PATH=/opt/npm/bin:/opt/tools:/usr/sbin:/usr/bin HOODCLOUD_TEMPORAL_BIN=${inside}`;
    lab = await createLab();
    const binds = [
      { source: installed.prefix, target: '/opt/npm' },
      { source: temporal, target: inside },
      { source: process.execPath, target: '/opt/tools/node' },
    ];
    host = await lab.up('server', { binds });
    await host.sh(
      'mkdir -p /srv && useradd --home-dir /srv/operator1 --create-home --shell /bin/sh operator1 && chmod 700 /srv/operator1',
    );
  }, SET_UP_MS);

  afterAll(async () => {
    await lab?.clean();
    installed?.dispose();
  });

  it('has three commands, presets and examples, and no sources or dependencies', async () => {
    expect((await host.exec('test', '-e', join(ROOT, 'package.json'))).code).not.toBe(0);
    for (const name of ['hoodcloud', 'hoodctl', 'hoodcloud-agent']) {
      expect(await asUser(`${name} --version`)).toMatch(/\d+\.\d+\.\d+/);
    }
    expect(await asUser('hoodctl preset list')).toContain('geth');
    const present = ['examples/chains', 'node_modules', 'packages'].filter((it) =>
      existsSync(join(installed.root, it)),
    );
    expect(present).toEqual(['examples/chains']);
  });

  it('runs the demo as an ordinary user', async () => {
    await asUser('hoodcloud demo --exit --stand-in --report report.json');
    const { nodes, bad_release } = JSON.parse(await host.readFile('/srv/operator1/report.json'));
    expect(nodes.map(({ before, after }) => [before.version, after.version])).toEqual(
      Array(4).fill(['v1.0.0', 'v1.1.0']),
    );
    expect(bad_release.nodes.map(({ running_sha256 }) => running_sha256)).toEqual(
      nodes.map(({ after }) => after.sha256),
    );
    expect((await host.exec('pgrep', '--uid', 'operator1', '--full', 'hoodcloud|postgres|temporal')).stdout).toBe('');
  });

  it('installs a service that hoodctl uses at once, that survives a power cut, and that can be removed', async () => {
    const output = await asRoot('hoodcloud server install --data-dir "/srv/fleet 100%"');
    const apiKey = /^API key +(\S+)$/m.exec(output)?.[1] ?? '';
    await asRoot('hoodctl api-key create monitor --scope read');
    expect(await asRoot('curl --silent --fail http://127.0.0.1:8080/')).toContain('<div id="root">');
    const verify = `openssl s_client -connect ${host.ip}:9090 -alpn h2 -verify_ip ${host.ip} -verify_return_error`;
    await asRoot(`${verify} -x509_strict -CAfile "/srv/fleet 100%/tls/ca.crt" </dev/null`);
    const journal = await asRoot('journalctl --unit hoodcloud-server');
    expect(journal).toContain(`Agents join at   ${host.ip}:9090`);
    expect(journal).not.toContain(apiKey);

    await host.kill();
    await host.boot();
    expect(await until('the service', () => asRoot('hoodctl api-key list'))).toContain('monitor');

    await asRoot('hoodcloud server uninstall');
    expect((await host.exec('pgrep', '--full', 'hoodcloud|postgres|temporal')).stdout).toBe('');
    await host.must('test', '-e', '/srv/fleet 100%/postgres/data/PG_VERSION');
  });
});
