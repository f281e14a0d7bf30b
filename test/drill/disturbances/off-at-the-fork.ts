import { powerOff } from '../run/power-off.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The host is off while the chain forks, and its node catches up to the height before its agent starts. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['host'],
  circumstances: ['impaired', 'interrupted'],
  seconds: 60,
  begin: (_run, host) => powerOff(host),
};
