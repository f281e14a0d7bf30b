import { cutFromPeers, promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** From the start of the standby's agent until the old validator must be stopped. */
const STOP_SECONDS = 25;

/**
 * The standby takes over while the validator's host and the server are off. That host boots and starts its validator, and
 * the server hears from it before it hears from the standby.
 */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host, server } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    const endOutage = run.declare('blind');
    await old.kill();
    await server.host.must('systemctl', 'stop', 'hoodcloud-server');
    await promoteStandby(run);
    await standby.sh('systemctl stop hoodcloud-agent');
    await cutFromPeers(old);
    const endBoot = run.declare('second-signer');
    await Promise.all([old.boot(), server.host.must('systemctl', 'start', 'hoodcloud-server')]);
    await run.needs('the old validator to start', ({ nodes }) => nodes.validator?.process);
    await run.needs('the server to answer', ({ said }) => said);
    await run.wait(20);
    await standby.sh('systemctl start hoodcloud-agent');
    endOutage();
    await run.wait(STOP_SECONDS);
    endBoot();
    await run.wait(20);
    await retireValidator(run, runtime.failAndDisable);
    await old.heal();
    for (const end of ends) end();
    return undefined;
  },
};
