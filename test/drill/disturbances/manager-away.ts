import type { Disturbance } from '../run/scenario.ts';

/** systemd or Docker is away for so long that somebody must be paged. */
export const disturbance: Disturbance = {
  moments: ['swap'],
  hits: ['host'],
  forkOnly: true,
  circumstances: ['impaired', 'interrupted'],
  seconds: 0,
  async begin(run, host) {
    await host.sh(run.fleet.runtime.restartManager(150));
    return undefined;
  },
};
