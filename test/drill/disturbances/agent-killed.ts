import type { Disturbance } from '../run/scenario.ts';

/** Its service manager restarts it. */
export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'start', 'check'],
  hits: ['host'],
  circumstances: ['interrupted'],
  seconds: 0,
  async begin(run, host) {
    await run.needs('an agent to kill', ({ nodes }) => nodes[host.name]?.agentProcess, 30);
    await host.must('systemctl', 'kill', '--kill-who=main', '--signal=KILL', 'hoodcloud-agent');
    return undefined;
  },
};
