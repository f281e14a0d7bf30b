import { MUTANTS } from '../../test/mutants/mutants.mjs';
import { INTERRUPTED } from '../bootstrap/run-command.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { readResults, resultsPath, testFiles } from './test/file-results.mjs';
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
  const path = await resultsPath();
  if (args.includes('--status')) return printStatus(path, parse(rest));
  process.env.TEST_RESULTS_FILE = path;
  const runOne = async (tier, vitestArgs) => {
    const chosen = args.includes('--resume') ? await withoutPassed(path, tier, vitestArgs) : vitestArgs;
    if (chosen === null) return { tier, passed: 0, failed: 0, skipped: 0, seconds: 0, note: 'no file is left' };
    return runTier(tier, [...chosen, '--reporter=./tools/verbs/test/file-results.mjs']);
  };
  const code = await runTests(rest, { mutants: MUTANTS, runOne });
  if (code === INTERRUPTED) console.error('\nTo go on from here, run the same command with --resume.');
  return code;
}

/**
 * @param {string} path
 * @param {string} tier
 * @param {string[]} vitestArgs file filters, then options
 * @returns {Promise<string[] | null>} the arguments for the files that have not passed; null if there are none
 */
async function withoutPassed(path, tier, vitestArgs) {
  const results = readResults(path);
  const left = (await testFiles([tier], vitestArgs)).filter((file) => !results.get(file)?.passed);
  const firstOption = vitestArgs.findIndex((word) => word.startsWith('-'));
  return left.length === 0 ? null : [...left, ...(firstOption === -1 ? [] : vitestArgs.slice(firstOption))];
}

/**
 * @param {string} path
 * @param {{ tiers: string[], vitestArgs: string[] }} chosen
 * @returns {Promise<number>} 0 if every file has passed
 */
async function printStatus(path, { tiers, vitestArgs }) {
  await setUp({ stores: false });
  const results = readResults(path);
  const files = (await testFiles(tiers, vitestArgs)).sort();
  const passed = files.filter((file) => results.get(file)?.passed);
  const left = files.filter((file) => !passed.includes(file));
  for (const file of passed) console.log(`passed   ${file} (${results.get(file).seconds} s)`);
  for (const file of left) console.log(`${results.has(file) ? 'failed ' : 'not run'}  ${file}`);
  console.log(`\n${passed.length} of ${files.length} files have passed on this work tree.`);
  return left.length === 0 ? 0 : 1;
}
