import { SENTRIES } from '../lab/fleet.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The validator and its standby have no peers for longer than a health check waits for a block. */
export const disturbance: Disturbance = {
  moments: ['start'],
  hits: ['host', 'key', 'chain'],
  patchOnly: true,
  circumstances: [],
  seconds: 100,
  async begin(run) {
    const { runtime, host } = run.fleet;
    const onSentries = (script: string): Promise<unknown> => Promise.all(SENTRIES.map((name) => host(name).sh(script)));
    const cutOff = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    await onSentries(runtime.stop);
    const stopped = SENTRIES.map((name) => run.declare('stopped', name));
    return async () => {
      for (const end of stopped) end();
      await run.sees(10, () => true);
      await onSentries(runtime.start);
      for (const end of cutOff) end();
    };
  },
};
