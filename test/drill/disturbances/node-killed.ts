import type { Disturbance } from '../run/scenario.ts';

/** The new process is killed once, as for a lack of memory, on a host whose service manager restarts nothing. */
export const disturbance: Disturbance = {
  moments: ['check'],
  hits: ['host', 'server'], // it needs the server, which confirms a validator's key
  forkOnly: true,
  circumstances: ['interrupted'],
  seconds: 0,
  equip: (host, runtime) => host.sh(runtime.neverRestart).then(() => ''),
  async begin(run, host) {
    // The server begins the check of an armed node late, and starts the node again if it is down by then.
    await run.needs('the health check', ({ said }) => said?.rollout?.nodes[host.name] === 'validating', 60);
    await host.sh(run.fleet.runtime.kill);
    return undefined;
  },
};
