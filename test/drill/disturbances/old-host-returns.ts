import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { cutFromPeers, promoteStandby, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** How long the agent of a host that has booted may take to stop its node, once the server answers. */
const STOP_SECONDS = 10;
const KEY_FILE = `${FORKD_ON_HOST.home}/config/priv_validator_key.json`;

/**
 * After a failover from a dead host, the standby's agent dies too. That host then boots and starts its validator while
 * the server is away. In the end it gets the key that the standby had.
 */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key', 'server'],
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { runtime, host, server, validatorKey } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    const ends = ['validator', 'standby'].map((name) => run.declare('impaired', name));
    await old.writeFile('/srv/spare-key', await standby.readFile(KEY_FILE), 0o600);
    await old.kill();
    const exitCode = await promoteStandby(run);
    await run.sees(40, ({ nodes }) => nodes.standby?.loadedKey === validatorKey);
    const goal = { nodes: ['standby'], state: { loadedKey: validatorKey } };
    run.history.deeds.push({ at: run.now, text: 'the start of the standby', exitCode, goal });
    await run.sees(60, ({ said }) => said?.nodes.standby?.signing === 'signing');
    await standby.sh('systemctl stop hoodcloud-agent');
    await run.wait(45); // the pages for the failover must not count for what follows
    await cutFromPeers(old);
    const endBoot = run.declare('second-signer');
    const endOutage = run.declare('blind');
    await server.host.must('systemctl', 'stop', 'hoodcloud-server');
    await old.boot();
    await run.needs('the old validator to start', ({ nodes }) => nodes.validator?.process);
    await run.wait(40); // the usual back-off of an agent has grown long by then
    await server.host.must('systemctl', 'start', 'hoodcloud-server');
    await run.needs('the server to answer', ({ said }) => said);
    endOutage();
    await run.wait(STOP_SECONDS);
    endBoot();
    await run.wait(20);
    await retireValidator(run, runtime.failAndDisable);
    run.declare('rekeyed', 'validator');
    await old.sh(`cat /srv/spare-key >${KEY_FILE}`);
    await old.heal();
    await standby.sh('systemctl start hoodcloud-agent');
    await run.sees(60, ({ said }) => said?.nodes.standby?.state === 'healthy');
    for (const end of ends) end();
    return undefined;
  },
};
