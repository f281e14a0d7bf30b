import { FULL_RUN } from './test/full-run.mjs';
import { run as runTests } from './test.mjs';

/**
 * `test:compat [vitest arguments]`: the tests in test/compat, including the long ones. They need no chain binaries.
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export function run(args) {
  Object.assign(process.env, FULL_RUN);
  return runTests(['unit', 'e2e', 'test/compat', ...args], { chains: false });
}
