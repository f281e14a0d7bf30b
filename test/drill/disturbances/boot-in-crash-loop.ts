import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { cutFromPeers, failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

const { appToml } = FORKD_ON_HOST;

/** After a failover the old validator is left enabled. Its host reboots while the standby keeps crashing. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    await failOver(run, runtime.stop);
    await run.needs('the standby to sign', ({ said }) => said?.nodes.standby?.signing === 'signing');
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    ends.push(run.declare('interrupted', 'standby'));
    await standby.sh(`cp ${appToml} /srv/app.toml; echo '[' >>${appToml}; ${runtime.kill}`);
    await run.wait(25);
    await cutFromPeers(old);
    await old.kill();
    await old.boot();
    await run.wait(20);
    await old.sh(runtime.disable);
    await old.heal();
    await standby.sh(`cat /srv/app.toml >${appToml}`);
    await run.sees(120, ({ said }) => said?.nodes.standby?.state === 'healthy');
    for (const end of ends) end();
    return undefined;
  },
};
