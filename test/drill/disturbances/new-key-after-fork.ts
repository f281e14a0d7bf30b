import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { SPARE } from '../lab/fleet.ts';
import type { Disturbance } from '../run/scenario.ts';

const KEY = 'config/priv_validator_key.json';

/** The standby is down through the fork and returns with a key of no validator, so it halts seconds after its start. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['key'],
  forkOnly: true,
  circumstances: [],
  seconds: 45,
  async begin(run) {
    const [host, { validators }] = [run.fleet.host('standby'), run.fleet.network];
    await run.type(['hoodcloud-agent', 'stop-node', 'forkd'], { host });
    const endStop = run.declare('stopped', 'standby');
    return async () => {
      const endRekeying = run.declare('rekeyed', 'standby');
      const { home = '' } = validators.find(({ name }) => name === SPARE) ?? {};
      await host.writeFile('/srv/key', readFileSync(join(home, KEY)), 0o600);
      await host.sh(`cat /srv/key >${FORKD_ON_HOST.home}/${KEY}`);
      await run.wait(5);
      endStop();
      await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host });
      endRekeying();
    };
  },
};
