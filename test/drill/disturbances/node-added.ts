import type { Disturbance } from '../run/scenario.ts';

export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: ['server'], // a join needs it
  circumstances: [],
  seconds: 0,
  begin: ({ fleet }) => fleet.addSpare().then(() => undefined),
};
