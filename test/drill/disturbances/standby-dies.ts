import { failOver } from '../run/fail-over.ts';
import type { Disturbance } from '../run/scenario.ts';

/** After an orderly failover the standby dies too, for long enough that somebody must be paged. */
export const disturbance: Disturbance = {
  moments: ['check'],
  hits: ['key'],
  circumstances: [],
  seconds: 130,
  async begin(run) {
    const { runtime, host } = run.fleet;
    await failOver(run, runtime.stop);
    await run.wait(130); // the pages for the failover must not count for what follows
    const ends = [run.declare('impaired', 'standby'), run.declare('interrupted', 'standby')];
    await host('standby').sh(runtime.failAndDisable);
    return async () => {
      await host('standby').sh(`${runtime.enable}; ${runtime.start}`);
      // Only a person can know that the release did not cause a crash.
      for (const { id, category, node, summary } of run.latest.said?.incidents ?? []) {
        if (category === 'upgrade_regressed' && node === 'standby' && summary.includes('has crashed'))
          await run.type(['hoodctl', 'incident', 'resolve', id, '--reason', 'It was killed.']);
      }
      for (const end of ends) end();
    };
  },
};
