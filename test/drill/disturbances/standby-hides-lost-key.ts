import { failOverAfterLostKey } from '../run/lose-key.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The server hears of the takeover first, so the lost key looks like one that a person has moved. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  begin: (run) => failOverAfterLostKey(run, 'standby'),
};
