import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Disturbance } from '../run/scenario.ts';

const KEY = `${FORKD_ON_HOST.home}/config/priv_validator_key.json`;

/** The standby, whose agent is down, gets the key and `start-node` while the validator runs. It is then put right. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host } = run.fleet;
    const standby = host('standby');
    const ends = [run.declare('rekeyed', 'standby'), run.declare('impaired', 'standby')];
    await standby.writeFile('/srv/copied', await host('validator').readFile(KEY), 0o600);
    await standby.sh(`systemctl stop hoodcloud-agent; ${runtime.stop}; cp ${KEY} /srv/own; cat /srv/copied >${KEY}`);
    await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: standby });
    await run.wait(10);
    await standby.sh(`${runtime.stop}; cat /srv/own >${KEY}; ${runtime.start}; systemctl start hoodcloud-agent`);
    await run.sees(60, ({ said }) => said?.nodes.standby?.state === 'healthy');
    for (const end of ends) end();
    return undefined;
  },
};
