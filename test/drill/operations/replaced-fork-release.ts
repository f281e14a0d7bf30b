import { arm, cross, passPlan } from '../run/fork.ts';
import { ALL_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

export const operation: Operation = {
  releases: ALL_RELEASES,
  isFork: true,
  async perform(run, kind, reach) {
    const height = await passPlan(run, 65 + run.delayBlocks);
    await arm(run, height, 'v2.0.0', 'good');
    await reach('before');
    await arm(run, height, 'v2.0.1', kind);
    await cross(run, height, 'v2.0.1', reach);
  },
};
