import type { Disturbance } from '../run/scenario.ts';

/** The fork is canceled while an armed agent is stopped. That agent returns when its node has halted. */
export const disturbance: Disturbance = {
  moments: ['armed'],
  // It leaves no swap for a second disturbance.
  hits: ['host', 'key', 'server', 'chain'],
  needsRollout: true,
  needsHaltHeight: true,
  circumstances: ['impaired'],
  seconds: 0,
  async begin(run, host) {
    await host.must('systemctl', 'stop', 'hoodcloud-agent');
    run.declare('called-off');
    await run.must('hoodctl', 'rollout', 'cancel', 'latest', '--reason', 'a drill');
    await run.needs('the chain to cross the fork', ({ height }) => height > (run.history.fork?.height ?? 0) + 3);
    await host.must('systemctl', 'start', 'hoodcloud-agent');
    await run.wait(30);
    return undefined;
  },
};
