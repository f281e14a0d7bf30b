import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { condaProgram } from '../../tools/bootstrap/conda-program.mjs';
import { mustRun } from '../../tools/compat/must-run.ts';
import { cached } from '../../tools/compat/release-libraries.ts';
import { releasePackage } from '../../tools/compat/release-package.ts';
import { imageNode } from '../../tools/images/build-images.mjs';
import { downloadToCache } from '../../tools/temporal/download.mjs';
import { type InstalledPackage, installPackage } from './installed-package.ts';

// A running Temporal and a named binary are the two other sources. The tests beside this one use them.

const LONG = 1_200_000;

/** Stand-ins for the tools that can provide Temporal. Each delivers the real server. */
const TOOLS = {
  temporal: 'exec /opt/real/temporal "$@"',
  micromamba: 'mkdir -p "$4/bin" && ln -s /opt/real/temporal "$4/bin/temporal"',
  go: `[ "$1" = env ] && exec echo go1.27.0
test -f main.go -a -f go.sum || exit 1
while [ "$1" != -o ]; do shift; done
cat >"$2" <<'END'
#!/bin/sh
exec /opt/real/temporal server start-dev --headless --db-filename "$2" --port "$4" \\
  $(for name in $(echo "\${10}" | tr , ' '); do echo --search-attribute $name=Keyword; done)
END
chmod +x "$2"`,
};

/** The oldest Node that the earlier releases ran on. */
async function oldNode() {
  const name = `node-linux-${process.arch}`;
  const folder = await cached(`${name}-20`, async (target) => {
    await mustRun('npm', ['install', '--ignore-scripts', '--prefix', target, `${name}@20`], target);
  });
  return join(folder, 'node_modules', name, 'bin/node');
}

describe.runIf(hostsAvailable())('the package on a host with only Node', { timeout: LONG }, () => {
  const mirror = createServer(({ url }, response) => {
    requests += 1;
    response.writeHead(url === '/cli.tar.gz' ? 200 : 404).end(url === '/cli.tar.gz' ? archive : '');
  });
  let requests: number;
  let archive: Buffer;
  let installed: InstalledPackage;
  let lab: HostLab;
  let host: Host;

  const urlOf = (file: string): string => `http://control:${(mirror.address() as AddressInfo).port}/${file}`;
  const run = (command: string, node = '/opt/node') => {
    const path = `PATH=/opt/npm/bin:${node}:/srv/home/bin:/usr/sbin:/usr/bin`;
    const variables = [path, 'HOME=/srv/home', `HOODCLOUD_TEMPORAL_URL=${urlOf('missing')}`];
    return host.exec('env', '-i', ...variables, 'sh', '-ec', command);
  };
  const prints = (text: RegExp) => ({ code: 0, stdout: expect.stringMatching(text) });

  beforeAll(async () => {
    installed = await installPackage();
    const cli = await condaProgram({ name: 'temporalio-cli', oldest: '1.7', program: 'temporal' });
    const temporal = realpathSync(cli ?? (await downloadToCache()));
    lab = await createLab();
    const file = join(lab.dir, 'cli.tar.gz');
    await mustRun('tar', ['-I', 'gzip -1', '--transform=s,.*,temporal,', '-cf', file, temporal], dirname(file));
    archive = readFileSync(file);
    const binds = [
      { source: installed.prefix, target: '/opt/npm' },
      { source: installed.tarball(), target: '/opt/new.tgz' },
      { source: await releasePackage('0.3.0'), target: '/opt/old.tgz' },
      { source: temporal, target: '/opt/real/temporal' },
      { source: await imageNode(), target: '/opt/node/node' },
      { source: await oldNode(), target: '/opt/old-node/node' },
    ];
    host = await lab.up('server', { binds });
    await once(mirror.listen(0, lab.controlAddress), 'listening');
    await host.sh('for tool in $(which -a go conda mamba micromamba temporal); do mount --bind /dev/null $tool; done');
  }, LONG);

  beforeEach(async () => {
    await run('hoodcloud server uninstall');
    await host.sh('rm -rf /srv/home /var/lib/hoodcloud-server/temporal; mkdir -p /srv/home/bin');
    requests = 0;
  }, LONG);

  afterAll(async () => {
    mirror.close().closeAllConnections();
    await lab?.clean();
    installed?.dispose();
  }, LONG);

  it.each([
    ['missing', 'HTTP 404'],
    ['cli.tar.gz', 'its SHA-256 is'],
  ])('fails in two lines and installs nothing when the download of %s is refused: %s', async (file, reason) => {
    const { code, stdout, stderr } = await run(`HOODCLOUD_TEMPORAL_URL=${urlOf(file)} hoodcloud server install`);
    const withoutProgress = (stdout + stderr).replace(/.*Downloading the Temporal CLI.*\n/g, '');
    expect([code, withoutProgress]).toEqual([1, expect.stringMatching(`^.*${reason}.*\n  What to do: .*\n$`)]);
    expect(await host.sh("find /srv/home -type f; find /etc/systemd -name 'hoodcloud*'")).toBe('');
  });

  it.each(['hoodcloud server install', 'hoodctl status', 'hoodcloud-agent status'])(
    '`%s` says which Node it needs on an older one, and installs nothing',
    async (command) => {
      const { code, stderr } = await run(command, '/opt/old-node');
      expect([code, stderr]).toEqual([1, expect.stringContaining('needs Node 26 or newer')]);
      expect(await host.sh("find /srv/home -type f; find /etc/systemd -name 'hoodcloud*'")).toBe('');
    },
  );

  it('downloads Temporal once and serves hoodctl', async () => {
    const sha256 = createHash('sha256').update(archive).digest('hex');
    const from = `HOODCLOUD_TEMPORAL_URL=${urlOf('cli.tar.gz')} HOODCLOUD_TEMPORAL_SHA256=${sha256}`;
    const outcome = await run(`node --version; ${from} hoodcloud server install; hoodctl join-command`);
    expect(outcome, outcome.stderr).toMatchObject(prints(/^v26\..*Ready\..*hcenroll_/s));
    expect(outcome.stderr).not.toContain('Warning');
    expect(requests).toBe(1);
  });

  it.each(Object.keys(TOOLS))('gets Temporal through `%s` on the PATH', async (tool) => {
    await host.writeFile(`/srv/home/bin/${tool}`, `#!/bin/sh\n${TOOLS[tool]}\n`);
    const outcome = await run('chmod +x /srv/home/bin/*; hoodcloud server install');
    expect(outcome, outcome.stderr).toMatchObject(prints(/Ready\./));
  });

  it('leaves 0.3.0 running when its Node is too old for the upgrade, and moves the service to a newer one', async () => {
    const [older, newer] = ['/opt/old-node', '/opt/node'];
    const hoodcloud = 'HOODCLOUD_TEMPORAL_BIN=/opt/real/temporal /srv/npm/bin/hoodcloud';
    const runsOn = () => host.sh('readlink /proc/$(systemctl show --value -p MainPID hoodcloud-server)/exe');
    await host.sh('rm -rf /var/lib/hoodcloud-server');
    const first = await run(
      `npm install --global --offline --prefix /srv/npm /opt/old.tgz; ${hoodcloud} server install`,
      older,
    );
    expect(first, first.stderr).toMatchObject(prints(/Ready\./));

    const refused = await run(`${hoodcloud} server upgrade /opt/new.tgz`, older);
    expect([refused.code, refused.stderr]).toEqual([1, expect.stringMatching(/needs Node 26.*with all of its data/s)]);
    expect(await runsOn()).toContain('/opt/old-node/node');

    const upgraded = await run(`${hoodcloud} server upgrade /opt/new.tgz; hoodctl join-command`, newer);
    expect(upgraded, upgraded.stderr).toMatchObject(prints(/Ready\..*hcenroll_/s));
    expect(await runsOn()).toContain('/opt/node/node');
  });

  it('has hoodctl as a package of its own, under 5 MB and with nothing of one platform', async () => {
    const prefix = join(lab.dir, 'laptop');
    const flags = ['--global', '--offline', '--os=darwin', '--cpu=arm64', '--prefix', prefix];
    await mustRun('npm', ['install', ...flags, join(installed.root, 'dist/package/hoodctl.tgz')], lab.dir);
    const files = await mustRun('find', ['.', '-type', 'f', '-printf', '%f '], prefix);
    expect(files.trim().split(' ').sort()).toEqual(['LICENSE', 'hoodctl.mjs', 'package.json']);
    expect(Number.parseInt(await mustRun('du', ['-sb'], prefix), 10)).toBeLessThan(5_000_000);
    expect(await mustRun(join(prefix, 'bin/hoodctl'), ['preset', 'list'], prefix)).toContain('geth');
  });
});
