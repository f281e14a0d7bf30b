import type { Disturbance } from '../run/scenario.ts';

export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: ['server'],
  needsRollout: true,
  circumstances: ['called-off'],
  begin: (run) => run.must('hoodctl', run.subject, 'cancel', 'latest', '--reason', 'a drill').then(() => undefined),
};
