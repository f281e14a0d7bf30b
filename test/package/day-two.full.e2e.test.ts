import { realpathSync } from 'node:fs';
import { basename } from 'node:path';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { installLitecoind, LITECOIN_ON_HOST, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { releasePackage } from '../../tools/compat/release-package.ts';
import { type InstalledPackage, installPackage } from './installed-package.ts';

// Two hosts run a node each, and in turn the server. `first` keeps its agent of 0.2.0 throughout. Each step does only
// what the messages say, and needs the step before.

const LONG = 1_200_000;

describe.runIf(hostsAvailable())('a server that 0.2.0 installed', { timeout: LONG }, () => {
  let installed: InstalledPackage;
  let lab: HostLab;
  let first: Host;
  let second: Host;
  let server: Host;
  let temporal: string;
  let apiKey: string;
  let identities: string[];

  const on = (host: Host, command: string): Promise<string> =>
    host.sh(`export HOME=/srv/home PATH=/srv/npm/bin:/opt/npm/bin:$PATH; ${command}`);
  const found = (pattern: RegExp, output: string): string => pattern.exec(output)?.[0] ?? expect.unreachable(output);
  const joinLineIn = (output: string): string => found(/d=\$\(mktemp.*/, output);

  /** Waits for a new heartbeat of every node, and returns what must never change: their IDs and processes. */
  async function fleet(): Promise<string[]> {
    const since = Date.now();
    const url = `http://127.0.0.1:${server === first ? 8181 : 8080}/api/v1/nodes`;
    const ids = await until('every node to report', async () => {
      const nodes: NodeView[] = JSON.parse(await server.must('curl', '-sf', '--oauth2-bearer', apiKey, url)).items;
      return nodes.every((node) => Date.parse(node.last_heartbeat_at ?? '') > since) && nodes.map(({ id }) => id);
    });
    const pids = [first, second].map((host) => host.must('systemctl', 'show', '-p', 'MainPID', LITECOIN_ON_HOST.unit));
    return [...ids, ...(await Promise.all(pids))];
  }

  async function followJoinLine(output: string, result: string): Promise<void> {
    for (const said of await Promise.all([first, second].map((host) => host.sh(joinLineIn(output))))) {
      expect(said).toContain(`This host now connects to ${result}.`);
      expect(said).not.toContain('Nothing changed.');
    }
    expect(await fleet()).toEqual(identities);
  }

  beforeAll(async () => {
    installed = await installPackage();
    const program = realpathSync(process.env.HOODCLOUD_TEMPORAL_BIN ?? '');
    temporal = `HOODCLOUD_TEMPORAL_BIN=/opt/${basename(program)}`;
    const binds = [
      { source: await releasePackage('0.2.0'), target: '/opt/old.tgz' },
      { source: installed.tarball(), target: '/opt/new.tgz' },
      { source: installed.prefix, target: '/opt/npm' },
      { source: program, target: `/opt/${basename(program)}` },
    ];
    lab = await createLab();
    first = await lab.up('first', { binds, ownUsr: true });
    second = await lab.up('second', { binds, ownUsr: true });
    for (const host of [first, second]) {
      await installLitecoind(host, await litecoindBuild('one'));
      await host.sh('systemctl stop litecoin-miner.service; mkdir -p /srv/home');
    }
    server = first;
    await on(first, 'npm install --global --offline --prefix /srv/npm /opt/old.tgz');
    const flags = '--data-dir "/srv/my fleet" --gateway-listen 0.0.0.0:9443 --api-listen 127.0.0.1:8181 --hosts 1';
    const output = await on(first, `${temporal} hoodcloud server install ${flags}`);
    apiKey = found(/(?<=API key +)\S+/, output);
    await first.sh(joinLineIn(output));
  }, LONG);

  afterAll(async () => {
    await lab?.clean();
    installed?.dispose();
  }, LONG);

  it.each([
    ['at once', '', 'with all of its data'],
    ['after its migrations', 'execFileSync("/opt/npm/bin/hoodcloud", process.argv.slice(2));', 'on the backup'],
  ])('is put back when the new release fails %s', async (_, work, outcome) => {
    const script = '/srv/npm/bin/hoodcloud';
    const before = await first.sh(`sha256sum ${script}; systemctl cat hoodcloud-server`);
    await first.writeFile(
      '/srv/broken',
      `import { execFileSync } from 'node:child_process';\n${work}\nprocess.exit(1);\n`,
    );
    await first.sh(`cd /srv; tar -xzf /opt/new.tgz package/package.json package/dist/package/postgres/package.json
node -e 'const { name, version, bin } = require("./package/package.json");
fs.writeFileSync("package/package.json", JSON.stringify({ name, version, bin }));
for (const file of Object.values(bin)) fs.copyFileSync("broken", "package/" + file)'
tar -czf broken.tgz package`);
    const output = await on(first, '/opt/npm/bin/hoodcloud server upgrade /srv/broken.tgz 2>&1 || echo "exit $?"');
    expect(output).toMatch(new RegExp(`The earlier release runs again, ${outcome}.*exit 1`, 's'));
    expect(await first.sh(`sha256sum ${script}; systemctl cat hoodcloud-server`)).toBe(before);
    expect(await on(first, 'hoodctl node list')).toContain('first');
  });

  it('is upgraded from a tarball, with a backup of its old schema first and its unit kept', async () => {
    const unit = await first.sh('systemctl cat hoodcloud-server');
    const output = await on(first, '/opt/npm/bin/hoodcloud server upgrade /opt/new.tgz');
    const settings = (text: string) => text.match(/^(ExecStart|Environment=HO).*/gm);
    expect(settings(await first.sh('systemctl cat hoodcloud-server'))).toEqual(settings(unit));
    const backup = found(/(?<=Backup +)\/.*/, output);
    const { migration } = JSON.parse(await first.must('tar', '-xzOf', backup, 'backup.json')).database;
    expect(await first.sh("tar -tzf /opt/old.tgz --wildcards '*/package/migrations/*'")).toContain(migration);
    await second.sh(joinLineIn(await on(first, 'hoodctl join-command')));
    identities = await fleet();
    expect(identities).toHaveLength(4);
  });

  it('is found by the commands that need its database', async () => {
    apiKey = (await on(first, 'hoodcloud create-api-key spare')).trim();
    expect(await on(first, 'hoodctl api-key list')).toContain('spare');
  });

  it('gives a node a new credential while its agent runs', async () => {
    const before = await second.readFile('/var/lib/hoodcloud/credential.json');
    await second.sh(found(/hoodcloud-agent join --token \S+/, await on(first, 'hoodctl node join-token second')));
    expect(await second.readFile('/var/lib/hoodcloud/credential.json')).not.toBe(before);
    expect(await fleet()).toEqual(identities);
  });

  it('gets a new CA', async () => {
    await followJoinLine(await on(first, 'hoodcloud server rotate-ca'), `${first.ip}:9443 with its new CA`);
  });

  it('gets a new address, and keeps its other flags', async () => {
    await followJoinLine(await on(first, 'hoodcloud server install --gateway-listen 0.0.0.0:9444'), `${first.ip}:9444`);
  });

  it('is restored on another machine', async () => {
    await on(
      first,
      'systemctl stop hoodcloud-server && hoodcloud server backup /srv/move && hoodcloud server uninstall',
    );
    await second.writeFile('/srv/move', Buffer.from(await first.must('base64', '/srv/move'), 'base64'));
    const next = found(/hoodcloud server install.*/, await on(second, 'hoodcloud server restore /srv/move'));
    server = second;
    await followJoinLine(await on(second, `${temporal} ${next}`), `${second.ip}:9444`);
  });

  it('does not list a node twice that left and ran the join line', async () => {
    const line = joinLineIn(await on(second, 'hoodctl join-command'));
    const { stderr } = await second.exec('sh', '-c', `hoodcloud-agent leave && ${line}`);
    const token = await on(second, found(/hoodctl node join-token \w+/, stderr));
    await second.sh(found(/systemctl .*/, await second.sh(found(/hoodcloud-agent join --token \S+/, token))));
    expect(await fleet()).toEqual(identities);
  });
});
