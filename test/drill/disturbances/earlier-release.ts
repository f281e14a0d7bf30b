import type { Disturbance } from '../run/scenario.ts';

/** A good release has just been rolled out, so its nodes are still being watched. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    await run.must(...(await run.release('v1.0.1-rc1', 'good')), '--batch-size', '2');
    return undefined;
  },
};
