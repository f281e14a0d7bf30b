import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { prepareTier } from './test/tiers.mjs';

/** `test:faults`: runs ten rollouts while Postgres, Temporal, NATS and the roles are killed (docs/testing.md). */
export async function run(args) {
  await setUp({ stores: true });
  await prepareTier('db');
  return runTypeScript('test/faults/ten-rollouts.ts', args);
}
