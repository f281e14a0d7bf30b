import { FIRST } from '../lab/runtimes.ts';
import type { Disturbance } from '../run/scenario.ts';

/** The operator stops a node in its check and asks for a rollback at once, before that check has stalled. */
export const disturbance: Disturbance = {
  moments: ['check'],
  hits: ['host', 'key', 'server'],
  needsRollout: true,
  patchOnly: true,
  circumstances: [],
  seconds: 0,
  async begin(run, host) {
    const { stop, start } = run.fleet.runtime;
    await host.sh(stop);
    const end = run.declare('stopped', host.name);
    run.declare('going-back');
    await run.type(['hoodctl', 'rollout', 'rollback', 'latest', '--reason', 'a drill', '--watch']);
    return async () => {
      end();
      await host.sh(start);
      await run.needs('the node to be back', ({ nodes }) => nodes[host.name]?.height);
      const { status, nodes } = run.latest.said?.rollout ?? {};
      if (status !== 'failed' || nodes?.[host.name] !== 'failed') return;
      await run.type(['hoodctl', 'rollout', 'retry', 'latest', host.name, '--watch'], {
        isAdvised: true,
        goal: run.goal({ release: FIRST.Release }),
      });
    };
  },
};
