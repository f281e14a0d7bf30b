import type { Disturbance } from '../run/scenario.ts';

/** A build that crashes is installed under the running node, and is taken back after the operation. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed'],
  hits: ['host'],
  circumstances: [],
  async begin(run, host) {
    run.history.releases['v1.0.5'] = 'bad';
    run.history.crashing?.push('v1.0.5');
    const takeBack = await run.fleet.runtime.replace(host, { Release: 'v1.0.5', Trait: 'crashes-at-once' });
    return () => host.sh(takeBack);
  },
};
