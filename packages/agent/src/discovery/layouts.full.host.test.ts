import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { createDockerLab, type DockerLab, dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withoutTag } from '../runtime/artifacts/image-reference.ts';
import { copyAgentTo, discoverOn, statusWith } from '../testing/discovery-on-host.ts';
import { summaryOf } from '../testing/discovery-summary.ts';

const SOURCE = join(import.meta.dirname, '../testing/listening-node.c');
const BIN = '/usr/local/bin';
const geth = (name: string, port: number | string): string =>
  `--hoodi --http --http.port ${port} --datadir /srv/${name}`;

/** Clients without a preset. */
const UNKNOWN: Record<string, string> = {
  plain: `ExecStart=${BIN}/plaind --home /srv/plain --port 7001`,
  forking: `Type=forking\nExecStart=${BIN}/forkingd --daemon --home /srv/forking --port 7002`,
  variables: `EnvironmentFile=-/etc/default/variables\nExecStart=${BIN}/variablesd $ARGS`,
  wrapped: `ExecStart=/bin/bash -c '/srv/wrapped/start.sh'`,
  jvm: 'ExecStart=/opt/bean/bin/bean --home /srv/jvm --port 7005',
  supervised: `Environment=DAEMON_NAME=chaind "DAEMON_HOME=/srv/supervised"\nExecStart=${BIN}/visor run start --home /srv/supervised --port 7006`,
  beacon: `ExecStart=${BIN}/lamp bn --home /srv/beacon --port 7007`,
  signer: `ExecStart=${BIN}/lamp vc --home /srv/signer --port 7008`,
};

const OTHERS: Record<string, string> = {
  exporter: `ExecStart=${BIN}/geth_exporter --datadir /srv/exporter --port 7009`,
  'geth@': `ExecStart=/opt/%i/geth ${geth('%i', 1)}`,
  stopped: `WorkingDirectory=/opt/stopped\nExecStart=/bin/sh -c 'exec ./geth ${geth('stopped', 8003)}'`,
};

const SETUP = `useradd -m -d /home/hoodcloud -u 2000 node
for name in ${Object.keys(UNKNOWN).join(' ')} exporter one stopped own loose box run; do install -d -m 777 -o node /srv/$name; done
for path in ${['plaind', 'forkingd', 'variablesd', 'wrappedd', 'visor', 'lamp', 'geth_exporter'].map((name) => `${BIN}/${name}`).join(' ')} \\
  /opt/jvm/bin/java /srv/supervised/cosmovisor/genesis/bin/chaind /opt/one-v1/geth /opt/stopped/geth /opt/own/geth /opt/loose/geth
do install -D /opt/stand-in $path; done
ln -s genesis /srv/supervised/cosmovisor/current; ln -s one-v1 /opt/one; ln -s bean-v1 /opt/bean
chown -R node: /home/hoodcloud
systemctl daemon-reload
systemctl enable -q --now ${Object.keys(UNKNOWN).join(' ')} exporter geth@one
systemctl enable -q stopped
loginctl enable-linger node; systemctl start user@2000
setpriv --reuid 2000 --regid 2000 --clear-groups env XDG_RUNTIME_DIR=/run/user/2000 systemctl --user start own`;

describe.runIf(dockerAvailable())('discovery on a host with many layouts', { timeout: 400_000 }, () => {
  let lab: DockerLab;
  let host: Host;

  beforeAll(async () => {
    ({ lab, host } = await createDockerLab('host1'));
    const standIn = join(lab.hosts.dir, 'stand-in');
    await Promise.all([promisify(execFile)('cc', ['-w', '-static', '-o', standIn, SOURCE]), copyAgentTo(host)]);
    await host.writeFile('/opt/stand-in', await readFile(standIn), 0o755);
    const pinned = await lab.registry.push('ethereum/client-go:v1.16.9', await programImage('geth', standIn, '/data'));
    const image = `${withoutTag(pinned.split('@')[0] ?? '')}:v1.16.9`;
    const run = (name: string, port: number) =>
      `--name ${name} -v /srv/${name}:/srv/${name} -p 127.0.0.1:${port}:8545 ${image} ${geth(name, 8545)}`;
    const units = Object.entries({
      ...UNKNOWN,
      ...OTHERS,
      engine: `User=root\nExecStart=/usr/bin/docker run --rm ${run('run', 8006)}`,
    });
    const files = {
      ...Object.fromEntries(
        units.map(([name, lines]) => [
          `/etc/systemd/system/${name}.service`,
          `[Service]\nUser=node\n${lines}\n[Install]\nWantedBy=multi-user.target\n`,
        ]),
      ),
      '/etc/systemd/system/geth@one.service.d/port.conf': `[Service]\nExecStart=\nExecStart=/opt/%i/geth ${geth('%i', 8001)}\n`,
      '/home/hoodcloud/.config/systemd/user/own.service': `[Service]\nExecStart=/opt/own/geth ${geth('own', 8002)}\n`,
      '/etc/default/variables': 'ARGS="--home /srv/variables --port 7003"\n',
      '/opt/bean-v1/lib/bean.jar': '',
    };
    const scripts = {
      '/srv/wrapped/start.sh': `#!/bin/bash\nPORT=7004\n${BIN}/wrappedd --home /srv/wrapped --port $PORT\nexit $?\n`,
      '/opt/bean-v1/bin/bean': '#!/bin/sh\nexec /opt/jvm/bin/java -cp "$(dirname "$0")/../lib/bean.jar" Node "$@"\n',
    };
    for (const [path, text] of Object.entries(files)) await host.writeFile(path, text);
    for (const [path, text] of Object.entries(scripts)) await host.writeFile(path, text, 0o755);
    await host.sh(`${SETUP}
docker run -d --label com.docker.compose.project=eth ${run('box', 8005)}
systemctl start engine
systemd-run -q --scope setsid -f /opt/loose/geth ${geth('loose', 8004)} </dev/null >/dev/null 2>&1`);
    const locked = [...Object.keys(UNKNOWN), 'exporter', 'one', 'own', 'loose', 'box', 'run'];
    await until('every node to start', () => host.must('ls', ...locked.map((name) => `/srv/${name}/LOCK`)), 200_000);
  }, 900_000);

  afterAll(() => lab?.clean());

  it('is right about known clients, refuses what it cannot upgrade, and asks about the others', async () => {
    const found = await discoverOn(host);

    expect(summaryOf(found)).toEqual([
      'ethereum-hoodi full',
      '- geth (geth) geth@one.service /opt/one/geth /srv/one :8001',
      'ethereum-hoodi full',
      '- geth (geth) stopped.service /opt/stopped/geth /srv/stopped :8003',
      'ethereum-hoodi full',
      '- geth (geth) node/own.service /opt/own/geth /srv/own :8002',
      'ethereum-hoodi full',
      '- geth (geth) box /srv/box :8005',
      ...Object.keys(UNKNOWN)
        .sort()
        .map((name) => `asks ${name}.service:client`),
      'refuses run:include',
      expect.stringMatching(/^refuses pid-\d+:include$/),
    ]);
    // The stand-in prints the uid that runs it as its patch version.
    expect(found.nodes.map(({ components: [first] }) => `${first?.version} ${first?.layout}`)).toEqual([
      'v1.2.2000 link',
      'v1.2.2000 file',
      'v1.2.2000 file',
      'v1.16.9 compose',
    ]);
    expect(found).toMatchObject({ code: 3, notes: [] });
  });

  it('finds the paths of the others once they are confirmed, and the agent sees them run', async () => {
    const answers = Object.keys(UNKNOWN).flatMap((name) =>
      [
        'client=other',
        'metrics=none',
        'rpc=none',
        name === 'signer' ? 'part_of=beacon.service' : `chain=${name}`,
      ].flatMap((answer) => ['--answer', `${name}:${answer}`]),
    );
    const only = [...Object.keys(UNKNOWN), 'node/own', 'box'].flatMap((name) => ['--only', name]);
    const found = await discoverOn(host, ...only, ...answers, '--node-type', 'full');

    expect(summaryOf(found).filter((line) => !line.endsWith(' full'))).toEqual([
      `- lamp (null) beacon.service+signer.service ${BIN}/lamp /srv/beacon`,
      `- forkingd (null) forking.service ${BIN}/forkingd /srv/forking`,
      '- bean (null) jvm.service /opt/bean/bin/bean /srv/jvm',
      `- plaind (null) plain.service ${BIN}/plaind /srv/plain`,
      '- chaind (null) supervised.service /srv/supervised/cosmovisor/current/bin/chaind /srv/supervised',
      `- variablesd (null) variables.service ${BIN}/variablesd /srv/variables`,
      `- wrappedd (null) wrapped.service ${BIN}/wrappedd /srv/wrapped`,
      '- geth (geth) node/own.service /opt/own/geth /srv/own :8002',
      '- geth (geth) box /srv/box :8005',
    ]);
    const running = { components: [{ state: 'running', error: null }] };
    expect(await statusWith(host, found)).toMatchObject({ nodes: found.nodes.map(() => running) });
  });

  it('does not start a Docker that is stopped', async () => {
    await host.sh('systemctl stop engine docker.service; systemctl start docker.socket');

    const { stdout } = await host.exec('node', AGENT_ON_HOST.program, 'discover', '--only', 'geth@one');

    expect(stdout).toContain('Node of type full on the chain ethereum-hoodi');
    expect((await host.exec('systemctl', 'is-active', 'docker.service')).stdout.trim()).toBe('inactive');
  });
});
