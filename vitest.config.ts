import { defineConfig } from 'vitest/config';
import { isFullRun, leftOutFiles } from './tools/verbs/test/full-run.mjs';

/** One project per tier. A file's name decides its tier (docs/testing.md). */
const patient = { expect: { poll: { timeout: 20_000 } } }; // the default of 1 s is too short on a busy machine
const slow = { testTimeout: 120_000, hookTimeout: 180_000, ...patient };
const source = ['packages/*/src/**', 'test/**', 'tools/**'];
const postgres = './test/set-up/postgres.ts';
const temporal = './test/set-up/temporal.ts';
const files = (suffix: string, otherTiers: string[] = []) => ({
  include: source.map((glob) => `${glob}/*.${suffix}.ts`),
  exclude: ['**/node_modules/**', ...otherTiers, ...leftOutFiles(process.env)],
});

export default defineConfig({
  test: {
    projects: [
      {
        test: {
          name: 'unit',
          testTimeout: 30_000, // allows for a busy machine
          hookTimeout: 60_000,
          ...patient,
          ...files('test', ['**/*.{db,workflow,host,crash,e2e,web}.test.ts']),
        },
      },
      { test: { name: 'db', ...files('db.test'), globalSetup: [postgres], ...slow } },
      {
        test: {
          name: 'workflow',
          ...files('workflow.test'),
          globalSetup: [postgres, temporal],
          fileParallelism: false,
          ...slow,
        },
      },
      {
        test: {
          name: 'host',
          ...files('host.test'),
          globalSetup: [postgres, temporal],
          maxWorkers: 2, // each file has its own hosts and mostly waits for them
          testTimeout: 600_000, // booting hosts and starting Docker can take minutes on a busy machine
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          name: 'crash',
          ...files('crash.test'),
          globalSetup: [postgres],
          fileParallelism: false,
          ...slow,
        },
      },
      {
        test: {
          name: 'e2e',
          ...files('e2e.test'),
          globalSetup: [postgres, temporal],
          // Each file has its own control plane and mostly waits. The long tests load both cores, so they run alone.
          maxWorkers: isFullRun(process.env) ? 1 : 2,
          ...slow,
          testTimeout: 1_800_000, // seven times the longest test was not enough at a load average of 40
        },
      },
      {
        test: {
          name: 'web',
          ...files('web.test'),
          globalSetup: [postgres, temporal, './test/set-up/dashboard.ts'],
          ...slow,
        },
      },
    ],
  },
});
