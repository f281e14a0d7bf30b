import type { Disturbance } from '../run/scenario.ts';

const BACKUP = '/srv/backup.tar.gz';

/** The server loses what has happened since a backup. */
export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: ['server'],
  circumstances: [],
  seconds: 30,
  async begin(run) {
    await run.must('hoodcloud', 'server', 'backup', BACKUP);
    return async () => {
      const end = run.declare('blind');
      await run.must('systemctl', 'stop', 'hoodcloud-server');
      await run.must('hoodcloud', 'server', 'restore', BACKUP, '--force');
      await run.must('hoodcloud', 'server', 'install');
      end();
    };
  },
};
