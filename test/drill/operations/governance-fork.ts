import { arm, cross, passPlan } from '../run/fork.ts';
import { ALL_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

export const operation: Operation = {
  releases: ALL_RELEASES,
  isFork: true,
  async perform(run, kind, reach) {
    await reach('before');
    const height = await passPlan(run, 40);
    await arm(run, height, 'v2.0.0', kind);
    await cross(run, height, 'v2.0.0', reach);
  },
};
