import type { Disturbance } from '../run/scenario.ts';

export const disturbance: Disturbance = {
  // At the swap the service is down already, and a stop leaves no trace that anybody could see.
  moments: ['before', 'armed', 'start', 'check'],
  hits: ['host'],
  circumstances: [],
  seconds: 180,
  async begin(run, host) {
    const { stop, start, down = stop, up = start } = run.fleet.runtime;
    await run.needs(`${host.name} to run`, ({ nodes }) => nodes[host.name]?.height, 60);
    await host.sh(down);
    const end = run.declare('stopped', host.name);
    return async () => {
      end();
      await run.sees(10, () => true);
      await host.sh(up);
    };
  },
};
