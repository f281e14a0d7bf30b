import type { Disturbance } from '../run/scenario.ts';

/** The host is off while the chain forks, so its node comes to the height as it catches up. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['host'],
  circumstances: ['impaired', 'interrupted'],
  seconds: 60,
  async begin(_run, host) {
    await host.kill();
    return () => host.boot();
  },
};
