import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { prepareTier } from './test/tiers.mjs';

/**
 * `test:deploy [--keep]`: runs deploy/compose.yaml on a separate Docker daemon, with images built from this tree. It
 * tests a rollout, a control plane upgrade during a rollout, and a backup and restore during another (docs/testing.md).
 */
export async function run(args) {
  await setUp({ stores: true });
  const refusal = await prepareTier('host');
  if (refusal) {
    console.error(refusal);
    return 2;
  }
  const { goTool } = await import('../deploy/go-tools.mjs');
  return runTypeScript('test/deploy/compose-stack.ts', [await goTool('docker-compose'), ...args]);
}
