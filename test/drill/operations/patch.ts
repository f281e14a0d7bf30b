import { PATCH_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

export const operation: Operation = {
  releases: PATCH_RELEASES,
  async perform(run, kind, reach) {
    const upgrade = await run.release('v1.0.1', kind);
    await reach('before');
    await run.type(upgrade, { goal: run.goal({ release: 'v1.0.1' }) });
  },
};
