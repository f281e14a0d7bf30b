import type { Disturbance } from '../run/scenario.ts';

/** Once the fork is crossed, somebody asks for a patch of the version before it, as a forgotten script would. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['server'],
  forkOnly: true,
  circumstances: [],
  async begin(run) {
    return async () => {
      if (run.latest.said?.rollout?.status === 'completed') await run.type(await run.release('v1.0.9', 'good'));
    };
  },
};
