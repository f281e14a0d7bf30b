import type { Disturbance } from '../run/scenario.ts';

export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'swap', 'check'],
  hits: ['server'],
  circumstances: [],
  seconds: 150,
  async begin(run) {
    const spec = { from: new Date(), to: new Date(Date.now() + 86_400_000), reason: 'payout day' };
    await run.fleet.server.host.writeFile('/srv/freeze.yaml', JSON.stringify({ kind: 'freeze', name: 'payout', spec }));
    await run.must('hoodctl', 'apply', '-f', '/srv/freeze.yaml');
    return () => run.must('hoodctl', 'policy', 'delete', 'freeze/payout');
  },
};
