import { failOverAfterLostKey } from '../run/lose-key.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The server undoes a release that has lost the key before it knows that the standby signs. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  begin: (run) => failOverAfterLostKey(run, 'validator'),
};
