import { FIRST } from '../lab/runtimes.ts';
import { PASSING_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

/** The validator is upgraded, and rolled back by the command on its host. */
export const operation: Operation = {
  // That one does not pass a validator's check.
  releases: PASSING_RELEASES.filter((kind) => kind !== 'misses-blocks'),
  hasNoRollout: true,
  only: 'validator',
  async perform(run, kind, reach) {
    const nodes = ['validator'];
    await run.type([...(await run.release('v1.0.1', kind)), '--node', ...nodes], {
      goal: { nodes, state: { release: 'v1.0.1' } },
    });
    await run.needs('a node to roll back', (sample) => sample.nodes.validator?.release === 'v1.0.1', 20);
    await reach('before');
    run.declare('going-back', 'validator');
    const goal = { nodes, state: { release: FIRST.Release } };
    await run.type(['hoodcloud-agent', 'rollback', '--yes'], { host: run.fleet.host('validator'), goal });
    // The control plane learns of it from the next heartbeats, and a disturbance may meet that too.
    await run.wait(16);
  },
};
