import { SENTRIES } from '../lab/fleet.ts';
import type { Disturbance } from '../run/scenario.ts';

/** Both sentries lose their network. No connection is closed, so the nodes behind them go on listing them as peers. */
export const disturbance: Disturbance = {
  moments: ['start'],
  hits: ['host', 'key', 'chain'],
  patchOnly: true,
  circumstances: [],
  seconds: 100,
  async begin(run) {
    const ends = [...SENTRIES, 'validator', 'standby'].map((name) => run.declare('impaired', name));
    for (const name of SENTRIES) await run.fleet.host(name).cut();
    return async () => {
      for (const name of SENTRIES) await run.fleet.host(name).heal();
      for (const end of ends) end();
    };
  },
};
