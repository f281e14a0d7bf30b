#!/usr/bin/env node
// Entry point of every `npm run` script. It has no dependencies, because it installs them.
// Usage: node tools/bootstrap.mjs VERB [arguments]; `help` lists the verbs.
import './bootstrap/need-node.mjs';
import { SetupError } from './bootstrap/setup-error.mjs';

/** Verb → its help text and the module whose `run(args)` returns the exit code. Modules are imported on demand. */
const VERBS = {
  test: ['./verbs/test.mjs', 'run the tests: test [unit|db|workflow|host|crash|e2e|web …] [vitest arguments]'],
  'test:full': ['./verbs/test-full.mjs', 'also run the long tests (*.full.*) and the mutants'],
  'test:compat': ['./verbs/test-compat.mjs', 'test against the interfaces and stored data of earlier releases'],
  crash: ['./verbs/crash.mjs', 'inject agent, host and network faults into upgrades: crash [--all]'],
  drill: ['./verbs/drill.mjs', 'disturb upgrades of a real chain: drill [--seed N] [--minutes M] [--package FILE]'],
  faults: ['./verbs/faults.mjs', 'run ten rollouts while Postgres, Temporal, NATS and the roles are killed'],
  'test:api': ['./verbs/test-api.mjs', 'run Schemathesis against the served OpenAPI document: test:api [--all]'],
  check: ['./verbs/check.mjs', 'check format, lint, types, unused code, imports, generated files and compatibility'],
  'check:deploy': ['./verbs/check-deploy.mjs', 'validate the Compose files and Kubernetes manifests'],
  build: ['./verbs/build.mjs', 'bundle the binaries and the dashboard: build [cli|agent|dashboard|controlplane]'],
  images: ['./verbs/images.mjs', 'build container images without a registry: images [controlplane|stand-ins]'],
  'test:deploy': ['./verbs/test-deploy.mjs', 'test the Compose deployment: rollout, upgrade, backup and restore'],
  package: ['./verbs/package.mjs', 'build the agent as a single binary and a .deb: package [--arch x64|arm64]'],
  generate: ['./verbs/generate.mjs', 'regenerate the generated files: generate [NAME…]'],
  bench: ['./verbs/bench.mjs', 'run a benchmark, or list them: bench [--keep] [NAME | all]'],
  mutants: ['./verbs/mutants.mjs', 'check that the tests catch deliberate safety bugs: mutants [NAME…]'],
  sim: ['./verbs/sim.mjs', 'simulate rollouts over thousands of nodes: sim [--seed N] [--steps N] | --walk'],
  demo: ['./verbs/demo.mjs', 'upgrade a live local chain'],
  start: ['./verbs/start.mjs', 'run every role with embedded Postgres and Temporal'],
};

async function main([verb = 'help', ...args]) {
  const entry = VERBS[verb];
  if (!entry) {
    for (const [name, [, what]] of Object.entries(VERBS)) console.log(`  npm run ${name.padEnd(9)} ${what}`);
    return verb === 'help' ? 0 : 2;
  }
  const { run } = await import(entry[0]);
  return run(args);
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(`\n✗ ${error.message}\n  What to do: ${error.advice}`);
  process.exit(1); // Exit now, so that other setup steps that are still running stop too.
}
