import type { Disturbance } from '../run/scenario.ts';

/** The host loses its power. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'swap', 'check'],
  hits: ['host'],
  circumstances: ['impaired', 'interrupted'],
  seconds: 15,
  async begin(_run, host) {
    await host.kill();
    return () => host.boot();
  },
};
