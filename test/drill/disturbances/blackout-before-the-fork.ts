import { takeOverInBlackout } from '../run/blackout.ts';
import { cutFromPeers, retireValidator } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** Enough for a swap. The standby's agent still returns within the time that agents get after an outage. */
const LATE_SECONDS = 25;

/**
 * The standby takes over while the validator's host and the server are off, and the chain forks. The old validator starts
 * at boot and catches up to the fork, so the server sees it with the key before it hears from the standby.
 */
export const disturbance: Disturbance = {
  moments: ['armed'],
  hits: ['key', 'server'],
  circumstances: [],
  seconds: 0,
  async begin(run) {
    const { host, server } = run.fleet;
    const [old, standby] = [host('validator'), host('standby')];
    const end = await takeOverInBlackout(run);
    const fork = run.history.fork?.height ?? 0;
    await run.needs('the standby to cross the fork', ({ nodes }) => (nodes.standby?.height ?? 0) > fork);
    await standby.sh('systemctl stop hoodcloud-agent');
    await cutFromPeers(old);
    const endBoot = run.declare('second-signer');
    await Promise.all([old.boot(), server.host.must('systemctl', 'start', 'hoodcloud-server')]);
    await run.needs('the server to answer', ({ said }) => said);
    await run.needs(
      'the old validator to run',
      ({ nodes }) => nodes.validator?.loadedKey === run.history.validatorKey,
      60,
    );
    await run.wait(12); // two heartbeats
    await old.heal();
    await run.needs('the old validator to halt', ({ nodes }) => nodes.validator?.loadedKey === null, 30);
    endBoot();
    await run.wait(LATE_SECONDS);
    await standby.sh('systemctl start hoodcloud-agent');
    await run.sees(90, ({ said }) => said?.nodes.standby?.state === 'healthy');
    await retireValidator(run, 'hoodcloud-agent stop-node forkd');
    end();
    return undefined;
  },
};
