import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';

/** `sim [--seed N] [--steps N]`: simulates large rollouts. `sim --walk` visits every state of small ones. */
export async function run(args) {
  await setUp({ stores: false });
  return runTypeScript('test/simulation/simulate.ts', args);
}
