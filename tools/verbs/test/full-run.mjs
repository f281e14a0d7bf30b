/** The environment of `npm run test:full`. Test files read the variable to choose longer parameters. */
export const FULL_RUN = { HOODCLOUD_TEST_FULL: '1' };

/**
 * @param {NodeJS.ProcessEnv} env
 * @returns {boolean} whether this is a full run
 */
export function isFullRun(env) {
  return env.HOODCLOUD_TEST_FULL === FULL_RUN.HOODCLOUD_TEST_FULL;
}

/**
 * Long tests are excluded rather than skipped, because CI counts a skipped test as a failure.
 * @param {NodeJS.ProcessEnv} env
 * @returns {string[]} globs of the test files that this run excludes
 */
export function leftOutFiles(env) {
  return isFullRun(env) ? [] : ['**/*.full.test.ts', '**/*.full.*.test.ts'];
}

/**
 * @param {string[]} files test files
 * @returns {Record<string, string>} the variables that vitest needs to find all of them
 */
export function envToRun(files) {
  return files.some((file) => /\.full\.(\w+\.)?test\.ts$/.test(file)) ? FULL_RUN : {};
}
