import { SENTRIES } from '../lab/fleet.ts';
import type { Disturbance } from '../run/scenario.ts';

/** While one sentry is checked, the other and the RPC node are stopped. Only that sentry still sees the chain by itself. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['server', 'host', 'key', 'chain'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, host } = run.fleet;
    const unchanged = (): string[] => SENTRIES.filter((name) => run.latest.nodes[name]?.release !== 'v1.0.1');
    let isOver = false;
    const stopForAWhile = async (name: string): Promise<void> => {
      await host(name).sh(runtime.stop);
      const end = run.declare('stopped', name);
      await run.wait(180);
      end();
      await run.sees(10, () => true);
      await host(name).sh(runtime.start);
    };
    const outage = run
      .sees(run.patienceSeconds, () => isOver || unchanged().length === 1)
      .then(() => {
        if (unchanged().length !== 1) throw new Error('no sentry was upgraded');
        return Promise.all(['rpc', ...unchanged()].map(stopForAWhile));
      });
    outage.catch(() => undefined); // its end reports the error
    return () => {
      isOver = true;
      return outage;
    };
  },
};
