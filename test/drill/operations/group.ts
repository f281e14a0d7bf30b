import { readFile } from 'node:fs/promises';
import { parseDocument } from 'yaml';
import { CHAIN } from '../lab/fleet.ts';
import { SERVER_DATA } from '../lab/server.ts';
import { PATCH_RELEASES } from '../run/releases.ts';
import { HEALTH_WAIT, type Run } from '../run/run.ts';
import type { Operation } from '../run/scenario.ts';

/** The chain has no second program, so a copy of `sleep` stands in for an oracle. */
const ORACLE = 'oracle';
const UNIT = `[Service]
ExecStart=/usr/local/bin/${ORACLE} infinity
StateDirectory=oracle
Restart=always

[Install]
WantedBy=multi-user.target
`;

export const operation: Operation = {
  releases: PATCH_RELEASES,
  async equip(host) {
    await host.writeFile(`/usr/local/bin/${ORACLE}`, await readFile('/bin/sleep'), 0o755);
    await host.writeFile('/etc/systemd/system/oracle.service', UNIT);
    await host.must('systemctl', 'enable', '--now', 'oracle');
    const answers = ['client=other', 'part_of=forkd', 'data_dir=/var/lib/oracle', 'metrics=none', 'rpc=none'];
    // The join line has the type of a sentry.
    if (!host.name.startsWith('sentry')) answers.push(`type=${host.name === 'validator' ? 'validator' : 'full'}`);
    return answers.map((answer) => `--answer oracle:${answer}`).join(' ');
  },
  async perform(run, kind, reach) {
    await addToProfile(run);
    const oracle = run.fleet.site.publish(ORACLE, await readFile('/bin/sleep'), { Release: 'v0.1.1' });
    await run.must('hoodctl', 'upgrade', CHAIN, 'v0.1.1', '--component', ORACLE, ...oracle, '--store-only');
    await run.must(...(await run.release('v1.0.1', kind)), '--store-only');
    run.subject = 'group';
    await reach('before');
    const group = [
      '--chain',
      CHAIN,
      '--component',
      `${ORACLE}=v0.1.1`,
      'forkd=v1.0.1',
      '--host-by-host',
      '--batch-size',
      '2',
      '--policy',
      'manual',
    ];
    const risk = kind === 'migrates-one-way' ? ['--acknowledge-state-risk'] : [];
    await run.type(['hoodctl', 'group', 'create', ...group, ...risk, ...HEALTH_WAIT, '--start', '--watch'], {
      goal: run.goal({ release: 'v1.0.1', sidecarRelease: 'v0.1.1' }),
    });
  },
};

/** A program without a preset is not added to the profile when it joins. */
async function addToProfile(run: Run): Promise<void> {
  const { host } = run.fleet.server;
  await run.must('hoodctl', 'chain', 'export', CHAIN, '/srv/chains', '--stored');
  const profile = parseDocument(await host.readFile(`/srv/chains/${CHAIN}/profile.yaml`));
  profile.addIn(['binaries'], { name: ORACLE });
  await host.writeFile(`${SERVER_DATA}/chains/${CHAIN}/profile.yaml`, String(profile));
  await run.wait(10); // the server reads its files every five seconds
}
