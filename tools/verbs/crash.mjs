import { run as runTests } from './test.mjs';

/**
 * `test:crash [--all [--share 2/5]] [vitest arguments]`: runs the whole crash matrix, which `npm test` only samples.
 * `--all` also injects every fault at every system call of an upgrade and a rollback, which is slow. `--share 2/5` runs
 * the second of five shards of that (docs/testing.md).
 */
export function run(args) {
  process.env.HOODCLOUD_CRASH = args.includes('--all') ? 'all' : 'matrix';
  const rest = args.filter((word) => word !== '--all');
  const share = rest.indexOf('--share');
  if (share !== -1) process.env.HOODCLOUD_CRASH_SHARE = rest.splice(share, 2)[1] ?? '';
  return runTests(['crash', ...rest]);
}
