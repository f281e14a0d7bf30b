import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { prepareTier } from './test/tiers.mjs';

/**
 * `drill [arguments]`: plays upgrades with bad releases and disturbances against a package (docs/drills.md).
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export async function run(args) {
  await setUp({ stores: true });
  process.env.LAB_NO_GENERATORS = '1';
  const refusal = await prepareTier('host');
  if (refusal === undefined) return runTypeScript('test/drill/drill.ts', args);
  console.error(`The drill cannot run here: ${refusal}`);
  return 2;
}
