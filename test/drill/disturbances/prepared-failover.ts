import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

const KEY = `${FORKD_ON_HOST.home}/config/priv_validator_key.json`;
const DROP_IN = '/etc/systemd/system/forkd.service.d/failover.conf';
const COPY = `cp /srv/copied ${KEY}`;

/** The running standby would load the validator's key at its next start. A unit copies it only then. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  circumstances: [],
  seconds: 180,
  async begin(run) {
    const { runtime, host, validatorKey } = run.fleet;
    const standby = host('standby');
    const ends = (['rekeyed', 'impaired', 'interrupted'] as const).map((one) => run.declare(one, 'standby'));
    await standby.writeFile('/srv/copied', await host('validator').readFile(KEY), 0o600);
    const inUnit = `printf '[Service]\\nExecStartPre=+/bin/${COPY}\\n' >${DROP_IN}; systemctl daemon-reload`;
    await standby.sh(`cp ${KEY} /srv/own; if systemctl -q is-active forkd; then ${inUnit}; else ${COPY}; fi`);
    return async () => {
      // A release that ignores its key file may start with the validator's, and must not run while that is replaced.
      const stop = run.latest.nodes.standby?.process === null ? runtime.stop : 'true';
      const { exitCode } = await run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: standby });
      await run.wait(10);
      await standby.sh(`rm -f ${DROP_IN}; systemctl daemon-reload`);
      // A validator that keeps crashing has left its key free, and the failover then stands.
      if (exitCode === 0 && run.latest.nodes.standby?.loadedKey === validatorKey)
        await retireValidator(run, runtime.stop);
      else await standby.sh(`${stop}; cat /srv/own >${KEY}; sleep 15; ${runtime.start}`);
      await run.sees(60, ({ said }) => said?.nodes.standby?.state === 'healthy');
      for (const end of ends) end();
    };
  },
};
