import { writeFileSync } from 'node:fs';
import type { Disturbance } from '../run/scenario.ts';

/** The host's services get a tenth of the time, as on an oversold machine. Busy loops would starve other runs too. */
export const disturbance: Disturbance = {
  moments: ['before', 'armed', 'swap', 'check'],
  hits: ['host'],
  circumstances: ['impaired'],
  seconds: 90,
  async begin(run, host) {
    const freezer = `/proc/${await host.pid()}/root/sys/fs/cgroup/system.slice/cgroup.freeze`;
    let isOver = false;
    const starve = async (): Promise<void> => {
      while (!isOver) {
        writeFileSync(freezer, '1');
        await run.wait(0.9);
        writeFileSync(freezer, '0');
        await run.wait(0.1);
      }
    };
    const starving = starve();
    starving.catch(() => undefined); // its end reports the error
    return () => {
      isOver = true;
      return starving;
    };
  },
};
