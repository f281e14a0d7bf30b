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
  delaySeconds: 480,
  async equip(host, runtime) {
    if (host.name !== 'validator') return '';
    // The moment is too short to hit unless the agent stands still.
    await host.writeFile(
      '/run/freeze-agent',
      `${runtime.awaitHold}
      agent=$(systemctl show --value -p MainPID hoodcloud-agent) node=$(pgrep -x forkd)
      while kill -0 "$node"; do sleep 0.01; done; kill -STOP $agent`,
    );
    await host.sh('systemd-run -q sh /run/freeze-agent');
    return disableValidator(host, runtime);
  },
  async begin(run) {
    const { host, server } = run.fleet;
    const [validator, standby] = [host('validator'), host('standby')];
    await run.needs('the validator to be held', ({ nodes }) => nodes.validator?.process === null, 5);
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
