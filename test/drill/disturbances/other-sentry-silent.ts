import { afterFirstSentry } from '../run/first-sentry.ts';
import type { Disturbance } from '../run/scenario.ts';

/** While one sentry is checked, the other goes on serving the validator, and the control plane cannot see that. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key', 'chain'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    return afterFirstSentry(run, async (other) => {
      const end = run.declare('interrupted', other);
      await run.fleet.host(other).must('systemctl', 'stop', 'hoodcloud-agent');
      await run.wait(70);
      await run.fleet.host(other).must('systemctl', 'start', 'hoodcloud-agent');
      end();
    });
  },
};
