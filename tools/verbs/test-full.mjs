import { MUTANTS } from '../../test/mutants/mutants.mjs';
import { INTERRUPTED } from '../bootstrap/run-command.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { workTreeHash } from '../checks/tracked-files.mjs';
import { RESULTS_FILE, readResults, statusOf, testFiles, tidyResults } from './test/file-results.mjs';
import { FULL_RUN } from './test/full-run.mjs';
import { runTier } from './test/run-tier.mjs';
import { parse, run as runTests } from './test.mjs';

/**
 * `test:full [--resume | --status] [tier…] [vitest arguments]`: everything that `test` runs, plus the files named
 * `*.full.*` and the mutants of the chosen tiers. A run with vitest arguments skips the mutants. `--resume` leaves out
 * the files that have passed on this work tree, and `--status` only lists the files.
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export async function run(args) {
  Object.assign(process.env, FULL_RUN);
  const rest = args.filter((word) => word !== '--resume' && word !== '--status');
  const tree = await workTreeHash();
  if (args.includes('--status')) return printStatus(tree, parse(rest));
  Object.assign(process.env, { TEST_RESULTS_FILE: RESULTS_FILE, TEST_TREE_HASH: tree });
  const runOne = async (tier, vitestArgs) => {
    const chosen = args.includes('--resume') ? await withoutPassed(tree, tier, vitestArgs) : vitestArgs;
    if (chosen === null) return { tier, passed: 0, failed: 0, skipped: 0, seconds: 0, note: 'no file is left' };
    return runTier(tier, [...chosen, '--reporter=./tools/verbs/test/file-results.mjs']);
  };
  const code = await runTests(rest, { mutants: MUTANTS, runOne });
  tidyResults(RESULTS_FILE);
  if (code === INTERRUPTED) console.error('\nTo go on from here, run the same command with --resume.');
  return code;
}

/**
 * @param {string} tree the hash of the work tree
 * @param {string} tier
 * @param {string[]} vitestArgs file filters, then options
 * @returns {Promise<string[] | null>} the arguments for the files that have not passed; null if there are none
 */
async function withoutPassed(tree, tier, vitestArgs) {
  const results = readResults(RESULTS_FILE);
  const left = (await testFiles([tier], vitestArgs)).filter((file) => statusOf(results.get(file), tree) !== 'passed');
  const firstOption = vitestArgs.findIndex((word) => word.startsWith('-'));
  return left.length === 0 ? null : [...left, ...(firstOption === -1 ? [] : vitestArgs.slice(firstOption))];
}

/**
 * @param {string} tree the hash of the work tree
 * @param {{ tiers: string[], vitestArgs: string[] }} chosen
 * @returns {Promise<number>} 0 if every file has passed
 */
async function printStatus(tree, { tiers, vitestArgs }) {
  await setUp({ stores: false });
  const results = readResults(RESULTS_FILE);
  const files = (await testFiles(tiers, vitestArgs)).sort();
  const withStatus = (status) => files.filter((file) => statusOf(results.get(file), tree) === status);
  for (const status of ['passed', 'outdated', 'not run', 'failed']) {
    for (const file of withStatus(status)) {
      console.log(`${status.padEnd(8)}  ${file}${results.has(file) ? ` (${results.get(file).seconds} s)` : ''}`);
    }
  }
  const passed = withStatus('passed').length;
  console.log(`\n${passed} of ${files.length} files have passed on this work tree.`);
  return passed === files.length ? 0 : 1;
}
