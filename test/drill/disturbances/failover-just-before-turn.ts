import { FIRST } from '../lab/runtimes.ts';
import { cutFromPeers, failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The upgrade reaches a standby that has the key, but has not caught up and so cannot know that it is a validator. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  // By then the rollout exists, and waits for the standby or is about to.
  seconds: 45,
  async begin(run) {
    const standby = run.fleet.host('standby');
    await run.must('hoodctl', 'node', 'hold', 'standby', '--reason', 'a failover', '--for', '1h');
    return async () => {
      const end = run.declare('impaired', 'standby');
      await cutFromPeers(standby);
      await failOver(run, run.fleet.runtime.failAndDisable);
      await run.wait(6); // for a heartbeat with the key
      await run.must('hoodctl', 'node', 'release', 'standby');
      // A bad release may have stopped the rollout at another node.
      await run.sees(30, ({ said, nodes }) => {
        return said?.nodes.standby?.state === 'maintenance' || nodes.standby?.release !== FIRST.Release;
      });
      await standby.heal();
      end();
    };
  },
};
