import { disableValidator, retireValidator } from '../run/fail-over.ts';
import { giveStandbyKeylessRelease, promoteKeyless, rollBackKeyless } from '../run/lose-key.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The standby takes over from a dead host on a release that ignores the key, and nothing can confirm its rollback. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  equip: disableValidator,
  async begin(run) {
    const { runtime, host } = run.fleet;
    await giveStandbyKeylessRelease(run);
    const ends = ['validator', 'standby'].flatMap((name) => [
      run.declare('impaired', name),
      run.declare('interrupted', name),
    ]);
    await host('validator').kill();
    await promoteKeyless(run);
    await rollBackKeyless(run);
    await run.type(['hoodcloud-agent', 'start-node', 'forkd', '--force'], {
      host: host('standby'),
    });
    await host('validator').boot();
    await retireValidator(run, runtime.stop);
    for (const end of ends) end();
    return undefined;
  },
};
