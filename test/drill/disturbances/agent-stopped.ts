import type { Disturbance } from '../run/scenario.ts';

/** The node goes on working, and the control plane cannot see it. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['host'],
  patchOnly: true,
  circumstances: ['interrupted'],
  async begin(_run, host) {
    await host.must('systemctl', 'stop', 'hoodcloud-agent');
    return () => host.must('systemctl', 'start', 'hoodcloud-agent');
  },
};
