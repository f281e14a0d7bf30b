import type { Disturbance } from '../run/scenario.ts';

/** systemd or Docker keeps restarting, and is never up for as long as a start is watched. */
export const disturbance: Disturbance = {
  moments: ['swap'],
  hits: ['host'],
  patchOnly: true,
  circumstances: ['impaired', 'interrupted'],
  seconds: 0,
  async begin(run, host) {
    for (const seconds of [2, 6, 3, 5, 4]) {
      await host.sh(`systemctl reset-failed 'docker.*'; ${run.fleet.runtime.restartManager(8)}`);
      await run.wait(seconds);
    }
    return undefined;
  },
};
