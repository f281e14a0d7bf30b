import { defineConfig } from 'vitest/config';
import { isFullRun, leftOutFiles } from './tools/verbs/test/full-run.mjs';
import { LongestFirst } from './tools/verbs/test/longest-first.ts';

/** One project per tier. A file's name decides its tier (docs/testing.md). */
const patient = { expect: { poll: { timeout: 20_000 } } }; // the default of 1 s is too short on a busy machine
const slow = { testTimeout: 120_000, hookTimeout: 180_000, ...patient };
const source = ['packages/*/src/**', 'test/**', 'tools/**'];
const plainStacks = './test/set-up/plain-stacks.ts';
const postgres = './test/set-up/postgres.ts';
const temporal = './test/set-up/temporal.ts';
const controlPlane = './test/set-up/control-plane.ts';
const files = (suffix: string, otherTiers: string[] = []) => ({
  include: source.map((glob) => `${glob}/*.${suffix}.ts`),
  exclude: ['**/node_modules/**', ...otherTiers, ...leftOutFiles(process.env)],
  fsModuleCache: true, // keeps transformed modules on disk
});

/**
 * Files share a worker process, because loading the modules again for each file takes longer than most tests. There are
 * more workers than cores, because many tests wait for a process or a server.
 */
const shared = { isolate: false, maxWorkers: 4 };

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          name: 'unit',
          testTimeout: 120_000, // allows for a busy machine
          hookTimeout: 120_000,
          ...patient,
          ...shared,
          ...files('test', ['**/*.{db,workflow,host,crash,e2e,web}.test.ts']),
        },
      },
      { test: { name: 'db', ...files('db.test'), globalSetup: [plainStacks, postgres], ...shared, ...slow } },
      {
        test: {
          name: 'workflow',
          ...files('workflow.test'),
          globalSetup: [plainStacks, postgres, temporal, './test/set-up/workflow-bundle.ts'],
          ...shared,
          ...slow,
        },
      },
      {
        test: {
          name: 'host',
          ...files('host.test'),
          globalSetup: [plainStacks, postgres, temporal],
          maxWorkers: 3, // each file has its own hosts and mostly waits for them
          testTimeout: 600_000, // booting hosts and starting Docker can take minutes on a busy machine
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          name: 'crash',
          ...files('crash.test'),
          globalSetup: [plainStacks, postgres],
          maxWorkers: 2,
          ...slow,
        },
      },
      {
        test: {
          name: 'e2e',
          ...files('e2e.test'),
          globalSetup: [plainStacks, postgres, temporal, controlPlane],
          // Each file has its own control plane, agents and chain, which use the CPU even while they wait. Three of the
          // long tests' fleets fill two cores by waiting alone, and then starve their control planes.
          maxWorkers: isFullRun(process.env) ? 2 : 3,
          ...slow,
          testTimeout: 1_800_000, // seven times the longest test was not enough at a load average of 40
        },
      },
      {
        test: {
          name: 'web',
          ...files('web.test'),
          globalSetup: [plainStacks, postgres, temporal, './test/set-up/dashboard.ts'],
          ...shared,
          maxWorkers: 3,
          ...slow,
        },
      },
    ],
  },
});
