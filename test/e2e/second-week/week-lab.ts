import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { startEngine } from '@hoodcloud/testkit/docker-lab/docker-host';
import { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

/** Where both of the operator's machines have the packages and releases. */
export const DOWNLOADS = '/opt/downloads';

export interface WeekLab {
  readonly servers: readonly [Host, Host];
  /** alpha runs geth as a unit, beta runs it in Docker, and gamma runs reth as a unit. */
  readonly hosts: readonly [Host, Host, Host];
  /** This machine's side of `DOWNLOADS`, which has geth-1.16.9 and reth-1.5.2. */
  readonly downloads: string;
  /** The image of geth 1.16.9. */
  readonly nextImage: string;
  readonly registry: TestRegistry;
}

/** Five machines without anything of hoodcloud. They cannot download Temporal, so the two servers have its binary. */
export async function openWeekLab(lab: HostLab): Promise<WeekLab> {
  const downloads = join(lab.dir, 'downloads');
  mkdirSync(downloads);
  const binds = [
    { source: realpathSync(process.env.HOODCLOUD_TEMPORAL_BIN ?? ''), target: '/usr/local/bin/temporal' },
    { source: downloads, target: DOWNLOADS },
  ];
  const server = (name: string): Promise<Host> => lab.up(name, { ownUsr: true, binds });
  const host = (name: string): Promise<Host> => lab.up(name, { ownUsr: true });
  const servers = [await server('server-1'), await server('server-2')] as const;
  const [alpha, beta, gamma] = await Promise.all([host('alpha'), host('beta'), host('gamma')]);
  const build = (name: string, version: string): string => {
    const file = join(downloads, `${name.toLowerCase()}-${version}`);
    const source = join(import.meta.dirname, 'execution-client.c');
    execFileSync('gcc', ['-s', '-static', `-DNAME="${name}"`, `-DVERSION="${version}"`, '-o', file, source]);
    return file;
  };
  await runUnit(alpha, 'geth', build('Geth', '1.16.8'), '--mainnet');
  await runUnit(gamma, 'reth', build('reth', '1.5.1'), 'node');
  build('reth', '1.5.2');

  await startEngine(lab, beta);
  const registry = new TestRegistry({
    folder: join(lab.dir, 'registry'),
    listenAt: lab.controlAddress,
    credentials: false,
  });
  await registry.start();
  const image = async (version: string): Promise<string> =>
    registry.push(`ethereum/client-go:v${version}`, await programImage('geth', build('Geth', version), '/data'));
  await beta.sh(`install -d -o 1000 /srv/geth
docker run -d --name geth --restart unless-stopped -v /srv/geth:/data -p 8545:8545 ${await image('1.16.8')} \
  --mainnet --http --http.addr 0.0.0.0 --datadir /data`);
  return { servers, hosts: [alpha, beta, gamma], downloads, nextImage: await image('1.16.9'), registry };
}

async function runUnit(host: Host, name: string, file: string, args: string): Promise<void> {
  const start = `/usr/local/bin/${name} ${args} --http --http.port 8545 --datadir /srv/${name}`;
  await host.writeFile(`/usr/local/bin/${name}`, readFileSync(file), 0o755);
  await host.writeFile(
    `/etc/systemd/system/${name}.service`,
    `[Service]\nExecStart=${start}\n[Install]\nWantedBy=multi-user.target\n`,
  );
  await host.sh(`mkdir /srv/${name}; systemctl enable -q --now ${name}`);
}

/**
 * Makes the installed package ship another agent, as a later release would, and restarts the server.
 * @param make a shell command that turns the file `hoodcloud-agent` into that agent
 * @returns the SHA-256 of the agent
 */
export async function shipAgent(server: Host, make: string): Promise<string> {
  const agents = '$(npm root --global)/hoodcloud-rollout/dist/package/agents';
  return server.sh(`cd "$(mktemp -d)"; archive=${agents}/hoodcloud-agent-linux-${process.arch}.tar.gz
sum() { sha256sum <"$1" | head -c 64; }
tar -xzf "$archive"
old_archive=$(sum "$archive") old_agent=$(sum hoodcloud-agent)
${make}
tar -c ./* --transform 's,^./,,' | gzip -1 >"$archive"
sed -i "s/$old_archive/$(sum "$archive")/; s/$old_agent/$(sum hoodcloud-agent)/" "$archive.json" "$archive.sha256"
hoodcloud server install >&2
sum hoodcloud-agent`);
}
