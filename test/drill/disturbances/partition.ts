import type { Disturbance } from '../run/scenario.ts';

/** The host reaches nobody, for long enough that somebody must be paged. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'swap', 'check'],
  hits: ['host'],
  circumstances: ['impaired'],
  seconds: 130,
  async begin(_run, host) {
    await host.cut();
    return () => host.heal();
  },
};
