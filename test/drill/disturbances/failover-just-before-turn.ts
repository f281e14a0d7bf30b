import { FIRST } from '../lab/runtimes.ts';
import { cutFromPeers, failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The upgrade reaches a standby that has the key, but has not caught up and so cannot know that it is a validator. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const standby = run.fleet.host('standby');
    const end = run.declare('impaired', 'standby');
    await cutFromPeers(standby);
    await failOver(run, run.fleet.runtime.failAndDisable);
    await run.wait(12); // for its heartbeats with the key
    // A rollout that stops before it must not leave it cut off.
    const healed = run
      .sees(240, ({ nodes }) => nodes.standby?.release !== FIRST.Release)
      .then(() => standby.heal())
      .then(end);
    // The end of a run rejects it, perhaps before anybody waits for it.
    void Promise.allSettled([healed]);
    return () => healed;
  },
};
