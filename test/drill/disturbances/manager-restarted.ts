import type { Disturbance } from '../run/scenario.ts';

/** systemd or Docker restarts, and the agent does not. */
export const disturbance: Disturbance = {
  moments: ['swap', 'start'],
  hits: ['host'],
  circumstances: ['impaired', 'interrupted'],
  seconds: 0,
  async begin(run, host) {
    await host.sh(run.fleet.runtime.restartManager(15));
    return undefined;
  },
};
