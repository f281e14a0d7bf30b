import type { Disturbance } from '../run/scenario.ts';

export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: ['server'],
  circumstances: ['blind'],
  seconds: 60,
  async begin({ fleet: { server } }) {
    await server.host.must('systemctl', 'stop', 'hoodcloud-server');
    return () => server.host.must('systemctl', 'start', 'hoodcloud-server');
  },
};
