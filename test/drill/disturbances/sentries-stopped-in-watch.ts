import type { Disturbance } from '../run/scenario.ts';
import { disturbance as pause } from './pause.ts';
import { disturbance as sentriesStopped } from './sentries-stopped.ts';

/** The validator loses its sentries while the rollout waits after a node that has nothing to do with them. */
export const disturbance: Disturbance = {
  ...sentriesStopped,
  moments: ['check'],
  hits: ['server', 'host', 'key', 'chain'],
  needsRollout: true,
  circumstances: pause.circumstances,
  async begin(run, host) {
    await pause.begin(run, host);
    await run.needs(`a passed check of ${host.name}`, ({ said }) => said?.rollout?.nodes[host.name] === 'succeeded');
    return sentriesStopped.begin(run, host);
  },
};
