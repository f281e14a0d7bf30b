import type { Disturbance } from '../run/scenario.ts';
import { disturbance as blackout } from './blackout-at-the-halt.ts';

/** The same for a validator that starts at boot. Its old binary halts again, so only the swap can make it sign. */
export const disturbance: Disturbance = { ...blackout, equip: async () => '' };
