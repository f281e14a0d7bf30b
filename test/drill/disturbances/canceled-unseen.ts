import type { Disturbance } from '../run/scenario.ts';

const SAW_HALT = 'journalctl -u hoodcloud-agent | grep -q "activation height reached"';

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
    // The agent sees the halt before the server answers.
    const signal = (name: string): Promise<string> =>
      run.fleet.server.host.must('systemctl', 'kill', `--signal=${name}`, '--kill-whom=main', 'hoodcloud-server');
    await signal('STOP');
    await host.must('systemctl', 'start', 'hoodcloud-agent');
    await host.exec('timeout', '30', 'sh', '-c', `until ${SAW_HALT}; do sleep 0.2; done`);
    await signal('CONT');
    await run.wait(30);
    return undefined;
  },
};
