import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { arm, cross } from '../run/fork.ts';
import { PATCH_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

/** The other operators are so quick that the chain does not stop. */
export const operation: Operation = {
  releases: PATCH_RELEASES,
  isFork: true,
  setsHaltHeight: true,
  async perform(run, kind, reach) {
    await reach('before');
    // Arming restarts each node in turn.
    const height = run.latest.height + 90;
    run.forkFlags = ['--halt-height', String(height), '--halt-config', FORKD_ON_HOST.appToml];
    await arm(run, height, 'v2.0.0', kind);
    await cross(run, height, 'v2.0.0', reach);
  },
};
