import { disableValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/**
 * The validator's host reboots in mid-upgrade while the standby cannot reach the server. Nobody can then confirm that
 * the standby has not taken over, so the validator stays down until its operator starts it.
 */
export const disturbance: Disturbance = {
  moments: ['swap'],
  hits: ['key'],
  patchOnly: true,
  circumstances: ['impaired', 'interrupted'],
  equip: disableValidator,
  async begin(run) {
    const { host, server } = run.fleet;
    const [validator, standby] = [host('validator'), host('standby')];
    const endCut = run.declare('impaired', 'standby');
    await validator.kill();
    await standby.cut(['-d', server.host.ip]);
    await validator.boot();
    return async () => {
      await standby.heal();
      await run.sees(90, ({ said }) => said?.nodes.standby?.state === 'healthy');
      endCut();
      await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: validator });
    };
  },
};
