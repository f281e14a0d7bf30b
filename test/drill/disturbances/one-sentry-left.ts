import { afterFirstSentry } from '../run/first-sentry.ts';
import type { Disturbance } from '../run/scenario.ts';

/** While one sentry is checked, the other and the RPC node are stopped. Only that sentry still sees the chain by itself. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key', 'chain'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, host } = run.fleet;
    const stopForAWhile = async (name: string): Promise<void> => {
      await host(name).sh(runtime.stop);
      const end = run.declare('stopped', name);
      await run.wait(180);
      end();
      await run.sees(10, () => true);
      await host(name).sh(runtime.start);
    };
    return afterFirstSentry(run, (other) => Promise.all(['rpc', other].map(stopForAWhile)));
  },
};
