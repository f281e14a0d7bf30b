import { startVitest } from 'vitest/node';

/**
 * The program that `vitestInside` starts in a host. The checkout is read-only there, so nothing is cached in it. It is
 * JavaScript, because loading vitest through tsx doubles the start-up time.
 */
const [file = '', testNamePattern = ''] = process.argv.slice(2);
const vitest = await startVitest(
  'test',
  [],
  {
    config: false,
    include: [file],
    reporters: [['json', { stdout: true }]],
    testNamePattern,
    watch: false,
    fileParallelism: false,
    testTimeout: 300_000,
    hookTimeout: 300_000,
  },
  { cacheDir: '/tmp/vitest-inside' },
);
await vitest?.close();
