import { failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The validator dies and is disabled, and the standby takes its key for good. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'start', 'check'],
  hits: ['key'],
  circumstances: [],
  seconds: 0,
  begin: (run) => failOver(run, run.fleet.runtime.failAndDisable).then(() => undefined),
};
