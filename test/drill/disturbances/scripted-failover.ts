import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { COMPOSE_FILE } from '../lab/runtimes.ts';
import type { Disturbance } from '../run/scenario.ts';

const { home, binary, unit } = FORKD_ON_HOST;
const KEY = `${home}/config/priv_validator_key.json`;
/** In the node's volume, because its image has no shell. */
const TOOLS = `${home}/busybox`;
const SCRIPT = `${home}/start.sh`;
const WANTED = `${home}/wanted`;
const OUTAGE = `${home}/outage`;

/** The standby's slow start script would fetch the validator's key. Nothing shows that before the node runs. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  circumstances: [],
  seconds: 180,
  async equip(host) {
    if (host.name !== 'standby') return '';
    const fetch = `if [ -e ${WANTED} ]; then ${TOOLS} sleep 8; ${TOOLS} cat ${WANTED} >${KEY}; fi`;
    await host.writeFile(SCRIPT, `#!${TOOLS} sh\n[ ! -e ${OUTAGE} ] || exit 1\n${fetch}\nexec ${binary} "$@"\n`, 0o755);
    await host.sh(`cp /usr/bin/busybox ${TOOLS}; cp ${KEY} /srv/own
      if [ -e ${COMPOSE_FILE} ]; then
        echo '    entrypoint: ${SCRIPT}' >>${COMPOSE_FILE}; docker-compose -f ${COMPOSE_FILE} up -d
      else
        sed -i '/^ExecStart=/a ExecStartPre=/usr/bin/test ! -e ${OUTAGE}\\nExecStopPost=/bin/sleep 1' /etc/systemd/system/${unit}
        sed -i 's|=${binary}|=${SCRIPT}|' /etc/systemd/system/${unit}; systemctl daemon-reload; systemctl restart ${unit}
      fi`);
    return '';
  },
  async begin(run) {
    const { runtime, host } = run.fleet;
    const standby = host('standby');
    const ends = (['rekeyed', 'impaired', 'interrupted'] as const).map((one) => run.declare(one, 'standby'));
    await standby.writeFile(WANTED, await host('validator').readFile(KEY));
    return async () => {
      // This time the script fails at first, as if its key store were down. systemd cleans up after each try.
      await standby.sh(`cat /srv/own >${KEY}; touch ${OUTAGE}`);
      await Promise.all([
        run.type(['hoodcloud-agent', 'start-node', 'forkd'], { host: standby }),
        standby.sh(`sleep 20; rm ${OUTAGE}`),
      ]);
      await run.wait(20);
      await standby.sh(`rm ${WANTED}; cat /srv/own >${KEY}; sleep 15; ${runtime.start}`);
      await run.sees(60, ({ said }) => said?.nodes.standby?.state === 'healthy');
      for (const end of ends) end();
    };
  },
};
