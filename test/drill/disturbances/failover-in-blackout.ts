import { failOverInBlackout } from '../run/blackout.ts';
import { disableValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The validator's host and the server go off in mid-upgrade. */
export const disturbance: Disturbance = {
  moments: ['swap'],
  hits: ['key', 'server'],
  circumstances: [],
  seconds: 0,
  equip: disableValidator,
  begin: failOverInBlackout,
};
