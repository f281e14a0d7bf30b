import { failOverInBlackout } from '../run/blackout.ts';
import { disableValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The validator's host and the server go off after the validator has halted for the fork, and before its agent acts. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['key', 'server'],
  circumstances: [],
  seconds: 0,
  equip: disableValidator,
  async begin(run) {
    const ends = [run.declare('impaired', 'validator'), run.declare('interrupted', 'validator')];
    // The moment is too short to hit unless the agent stands still.
    await run.fleet.host('validator').sh('kill -STOP $(systemctl show --value -p MainPID hoodcloud-agent)');
    await run.needs('the chain to cross the fork', ({ height }) => height > (run.history.fork?.height ?? 0), 120);
    await failOverInBlackout(run);
    for (const end of ends) end();
    return undefined;
  },
};
