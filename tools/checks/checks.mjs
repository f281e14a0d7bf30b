import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { GENERATORS } from '../generate/generators.mjs';
import { isApplicable } from '../generate/run-generator.mjs';
import { findMissingDescriptions } from './descriptions.mjs';
import { findStaleGenerated } from './generated.mjs';
import { findStaleMutants } from './mutants.mjs';
import { findLockAddresses, findMachinePaths } from './portable.mjs';

const script = (path) => join(ROOT, 'node_modules', path);

/** Turns off Redocly's telemetry and update check. */
const QUIET_REDOCLY = { REDOCLY_TELEMETRY: 'off', REDOCLY_SUPPRESS_UPDATE_NOTICE: 'true' };

/** A check that runs a script. If the script exits with an error, its output is the finding. */
const program =
  (path, ...args) =>
  async () => {
    const env = { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined, ...QUIET_REDOCLY };
    const { code, output } = await runCollected(process.execPath, [script(path), ...args], { env });
    return code === 0 ? undefined : output;
  };

/**
 * The checks, in the order they run. `find` returns a description of the problems, or undefined if there are none.
 * @type {{ name: string, what: string, find: () => Promise<string | undefined>, stores?: boolean }[]}
 */
export const CHECKS = [
  { name: 'biome', what: 'format and lint', find: program('@biomejs/biome/bin/biome', 'check', '.') },
  { name: 'types', what: 'tsc, strict, over the source', find: program('typescript/bin/tsc', '-p', 'tsconfig.json') },
  {
    name: 'types-web',
    what: 'tsc over the dashboard, which runs in browsers',
    find: program('typescript/bin/tsc', '-p', 'packages/dashboard/tsconfig.json'),
  },
  { name: 'unused', what: 'unused code and dependencies (knip)', find: program('knip/bin/knip.js') },
  {
    name: 'imports',
    what: 'import rules and links in the docs',
    find: program('vitest/vitest.mjs', 'run', '--project', 'unit', 'test/architecture'),
  },
  {
    name: 'generated',
    what: 'generated files are up to date',
    find: findStaleGenerated,
    stores: GENERATORS.some((it) => it.stores && isApplicable(it)),
  },
  {
    name: 'compatibility',
    what: 'no breaking change since any release',
    find: program('tsx/dist/cli.mjs', 'tools/compat/check-compatibility.ts'),
  },
  { name: 'mutants', what: 'mutants still apply and their test files exist', find: findStaleMutants },
  {
    name: 'proto',
    what: 'the agent protocol (buf lint)',
    find: program('@bufbuild/buf/bin/buf', 'lint', 'packages/contracts'),
  },
  {
    name: 'openapi',
    what: 'the OpenAPI document (redocly lint)',
    find: program(
      '@redocly/cli/bin/cli.js',
      'lint',
      'packages/contracts/openapi.json',
      '--extends',
      'recommended-strict',
    ),
  },
  { name: 'descriptions', what: 'the API and the file schemas describe every field', find: findMissingDescriptions },
  { name: 'lock', what: 'the lock file has no registry URLs', find: findLockAddresses },
  { name: 'portable', what: 'no machine-specific paths or addresses', find: findMachinePaths },
];
