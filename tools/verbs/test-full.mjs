import { MUTANTS } from '../../test/mutants/mutants.mjs';
import { FULL_RUN } from './test/full-run.mjs';
import { run as runTests } from './test.mjs';

/**
 * `test:full [tier…] [vitest arguments]`: everything that `test` runs, plus the files named `*.full.*` and the mutants
 * of the chosen tiers. A run with vitest arguments skips the mutants.
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export function run(args) {
  Object.assign(process.env, FULL_RUN);
  return runTests(args, { mutants: MUTANTS });
}
