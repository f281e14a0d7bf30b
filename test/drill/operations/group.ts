import { readFile } from 'node:fs/promises';
import { CHAIN } from '../lab/fleet.ts';
import { PATCH_RELEASES } from '../run/releases.ts';
import { HEALTH_WAIT } from '../run/run.ts';
import type { Operation } from '../run/scenario.ts';

/** The chain has no second program, so a copy of `sleep` stands in for a price feeder. */
const FEEDER = 'feeder';
const UNIT = `[Service]
ExecStart=/usr/local/bin/${FEEDER} infinity
StateDirectory=feeder
Restart=always

[Install]
WantedBy=multi-user.target
`;

export const operation: Operation = {
  releases: PATCH_RELEASES,
  async equip(host) {
    await host.writeFile(`/usr/local/bin/${FEEDER}`, await readFile('/bin/sleep'), 0o755);
    await host.writeFile('/etc/systemd/system/feeder.service', UNIT);
    await host.must('systemctl', 'enable', '--now', 'feeder');
    const answers = ['client=other', 'part_of=forkd', 'data_dir=/var/lib/feeder', 'metrics=none'];
    return answers.map((answer) => `--answer feeder:${answer}`).join(' ');
  },
  async perform(run, kind, reach) {
    const feeder = run.fleet.site.publish(FEEDER, await readFile('/bin/sleep'), { Release: 'v0.1.1' });
    await run.must('hoodctl', 'upgrade', CHAIN, 'v0.1.1', '--component', FEEDER, ...feeder, '--store-only');
    await run.must(...(await run.release('v1.0.1', kind)), '--store-only');
    run.subject = 'group';
    await reach('before');
    const group = [
      '--chain',
      CHAIN,
      '--component',
      `${FEEDER}=v0.1.1`,
      'forkd=v1.0.1',
      '--host-by-host',
      '--policy',
      'manual',
    ];
    const risk = kind === 'migrates-one-way' ? ['--acknowledge-state-risk'] : [];
    await run.type(['hoodctl', 'group', 'create', ...group, ...risk, ...HEALTH_WAIT, '--start', '--watch'], {
      goal: run.goal({ release: 'v1.0.1', sidecarRelease: 'v0.1.1' }),
    });
  },
};
