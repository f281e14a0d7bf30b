import { promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** After a failover from a dead host, the standby's agent dies too, and that host boots and starts its validator. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: 'host',
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host, validatorKey } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    await old.kill();
    await run.wait(30); // until then, an enabled standby with the key is locked
    await promoteStandby(run);
    await run.needs('the standby to be seen signing', ({ said }) => said?.nodes.standby?.signing === 'signing');
    await standby.sh('systemctl stop hoodcloud-agent');
    await run.wait(45); // the pages for the failover must not count for what follows
    // Without peers it cannot get the key slashed, which would end the run.
    for (const side of ['--dport', '--sport']) await old.cut(['-p', 'tcp', side, '26656']);
    ends.push(run.declare('second-signer'));
    await old.boot();
    await run.needs('the old validator to run', ({ nodes }) => nodes.validator?.loadedKey === validatorKey);
    await run.wait(65);
    await retireValidator(run, runtime.failAndDisable);
    await old.heal();
    await standby.sh('systemctl start hoodcloud-agent');
    await run.sees(60, ({ said }) => said?.nodes.standby?.state === 'healthy');
    for (const end of ends) end();
    return undefined;
  },
};
