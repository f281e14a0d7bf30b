import { giveStandbyKeylessRelease, promoteKeyless, rollBackKeyless } from '../run/lose-key.ts';
import type { Disturbance } from '../run/scenario.ts';

/**
 * The standby's release ignores the key that it is given, so the operator goes back to the validator. The rollback of
 * that release would then load the key on the standby too.
 */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host } = run.fleet;
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    await giveStandbyKeylessRelease(run);
    await host('validator').sh(runtime.stop);
    const endStop = run.declare('stopped', 'validator');
    await promoteKeyless(run);
    endStop();
    await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: host('validator') });
    await run.needs('the validator to sign', ({ said }) => said?.nodes.validator?.signing === 'signing');
    await rollBackKeyless(run);
    await run.wait(10);
    await host('standby').sh(`${runtime.stop}; ${runtime.disable}`);
    run.declare('stopped', 'standby');
    for (const end of ends) end();
    return undefined;
  },
};
