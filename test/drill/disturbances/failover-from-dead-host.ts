import { disableValidator, promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/**
 * The validator's host dies in mid-upgrade, and the standby takes over. That host then boots, and reaches its peers but
 * not the server. Its service does not start at boot, so only its agent could start it.
 */
export const disturbance: Disturbance = {
  moments: ['swap'],
  hits: ['key'],
  circumstances: [],
  seconds: 0,
  equip: disableValidator,
  async begin(run) {
    const { runtime, host, server } = run.fleet;
    const old = host('validator');
    const ends = [run.declare('impaired', 'validator'), run.declare('interrupted', 'validator')];
    await old.kill();
    await promoteStandby(run);
    await old.cut(['-d', server.host.ip]);
    await old.boot();
    await run.wait(150); // longer than an agent waits for the server
    await old.heal();
    await retireValidator(run, runtime.stop);
    for (const end of ends) end();
    return undefined;
  },
};
