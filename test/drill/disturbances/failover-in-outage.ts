import { copyKey, promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** While the server is away, the standby takes over from a silent validator and is rebooted. It must go on signing. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host, server, validatorKey } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    // The server must know that both have the key.
    const endCopy = run.declare('rekeyed', 'standby');
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    await standby.sh(runtime.stop);
    await copyKey(run);
    await run.wait(15);
    endCopy();
    const endOutage = run.declare('blind');
    await server.host.must('systemctl', 'stop', 'hoodcloud-server');
    await old.sh('systemctl stop hoodcloud-agent');
    await retireValidator(run, runtime.failAndDisable);
    await promoteStandby(run);
    await run.wait(5);
    await standby.reboot();
    await run.needs('the standby to run again', ({ nodes }) => nodes.standby?.loadedKey === validatorKey);
    await server.host.must('systemctl', 'start', 'hoodcloud-server');
    await run.needs('the server to answer', ({ said }) => said);
    await run.wait(20);
    await old.sh('systemctl start hoodcloud-agent');
    await run.sees(90, ({ said }) => said?.nodes.standby?.state === 'healthy');
    for (const end of [endOutage, ...ends]) end();
    return undefined;
  },
};
