import type { Disturbance } from '../run/scenario.ts';

const LATE_START = '/etc/systemd/system/hoodcloud-agent.service.d/late.conf';

/** The host is off while the chain forks. Its agent starts late, so its node catches up to the height unseen. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['host'],
  circumstances: ['impaired', 'interrupted'],
  seconds: 60,
  async begin(_run, host) {
    await host.writeFile(LATE_START, '[Service]\nExecStartPre=/bin/sleep 25\n');
    await host.kill();
    return async () => {
      await host.boot();
      await host.must('sh', '-c', `rm ${LATE_START} && systemctl daemon-reload`);
    };
  },
};
