import { disableValidator, promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The standby takes over from a dead host, which stays off for the whole operation. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  equip: disableValidator,
  async begin(run) {
    const { runtime, host } = run.fleet;
    const ends = [run.declare('impaired', 'validator'), run.declare('interrupted', 'validator')];
    await host('validator').kill();
    await promoteStandby(run);
    await run.sees(60, ({ said }) => said?.nodes.validator?.state === 'unknown');
    return async () => {
      await host('validator').boot();
      await retireValidator(run, runtime.stop);
      for (const end of ends) end();
    };
  },
};
