import type { Disturbance } from '../run/scenario.ts';

/** All our nodes are down, so nobody reports the blocks that the other validators go on making. */
export const disturbance: Disturbance = {
  moments: ['before'],
  hits: ['chain', 'host', 'key'],
  patchOnly: true,
  circumstances: [],
  async begin(run) {
    const { runtime, ours } = run.fleet;
    await Promise.all(ours.map((host) => host.sh(runtime.stop)));
    const end = run.declare('stopped');
    await run.wait(75); // longer than any normal pause between two blocks
    return async () => {
      end();
      await run.sees(10, () => true);
      await Promise.all(ours.map((host) => host.sh(runtime.start)));
    };
  },
};
