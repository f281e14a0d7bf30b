/**
 * Chooses a test's parameters by the kind of run.
 * @param sample for `npm test`, which has a time limit
 * @param full for `npm run test:full`
 */
export function byRun<T>({ sample, full }: { readonly sample: T; readonly full: T }): T {
  return process.env.HOODCLOUD_TEST_FULL === '1' ? full : sample;
}
