import { run as runTests } from './test.mjs';

/**
 * `test:compat [vitest arguments]`: the tests in test/compat, which need no chain binaries.
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export function run(args) {
  return runTests(['unit', 'e2e', 'test/compat', ...args], { chains: false });
}
