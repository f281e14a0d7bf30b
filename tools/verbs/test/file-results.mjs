import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ROOT } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';

/** @typedef {{ file: string, passed: boolean, seconds: number, code: string }} FileResult */

/** It is in the repository, because a full run takes longer than a build machine may last. */
export const RESULTS_FILE = join(ROOT, 'test/results.tsv');

/**
 * @param {string} treeHash from `workTreeHash`, which leaves out test files
 * @param {string} path of a test file
 * @returns {string} what a result of that file belongs to
 */
function codeOf(treeHash, path) {
  return createHash('sha256').update(treeHash).update(readFileSync(path)).digest('hex').slice(0, 12);
}

/**
 * @param {FileResult | undefined} result
 * @param {string} treeHash
 * @returns {'passed' | 'outdated' | 'failed' | 'not run'} `outdated` if it has passed on other code
 */
export function statusOf(result, treeHash, root = ROOT) {
  if (result === undefined) return 'not run';
  if (!result.passed) return 'failed';
  return result.code === codeOf(treeHash, join(root, result.file)) ? 'passed' : 'outdated';
}

/**
 * @param {string} path
 * @returns {Map<string, FileResult>} the last result of each file
 * @throws Error for a line that is not a result, as after a merge conflict
 */
export function readResults(path) {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split(/\r?\n/) : [];
  const results = new Map();
  for (const [index, line] of lines.entries()) {
    const [, file, result, seconds, code] = /^(\S+)\t(passed|failed)\t(\d+)\t(\w+)$/.exec(line) ?? [];
    if (file) results.set(file, { file, passed: result === 'passed', seconds: Number(seconds), code });
    else if (line !== '') throw new Error(`${path}:${index + 1} is not the result of a test file. Delete that line.`);
  }
  return results;
}

/**
 * Keeps one line for each test file that still exists, in the order of their names.
 * @param {string} path
 */
export function tidyResults(path) {
  const results = [...readResults(path).values()].filter(({ file }) => existsSync(join(ROOT, file)));
  writeFileSync(`${path}.new`, results.map(lineOf).sort().join(''));
  renameSync(`${path}.new`, path);
}

/** @param {FileResult} result */
function lineOf({ file, passed, seconds, code }) {
  return `${file}\t${passed ? 'passed' : 'failed'}\t${seconds}\t${code}\n`;
}

/**
 * @param {string[]} tiers
 * @param {string[]} filters parts of file names
 * @returns {Promise<string[]>} the test files, relative to the root
 */
export async function testFiles(tiers, filters) {
  const args = ['list', ...filters, '--filesOnly', ...tiers.map((tier) => `--project=${tier}`), '--json'];
  const { code, stdout, output } = await runCollected(process.execPath, ['node_modules/vitest/vitest.mjs', ...args]);
  if (code !== 0) throw new Error(`vitest could not list the test files: ${output}`);
  return JSON.parse(stdout).map(({ file }) => relative(ROOT, file));
}

/** A vitest reporter that records each file when it ends, so that an interrupted run loses only the running files. */
export default class FileResults {
  /** @type {import('vitest/node').TestModule[]} */
  #passed = [];

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleEnd(module) {
    const isWhole = [...module.children.allTests()].every((test) => test.result().state === 'passed');
    if (module.state() === 'failed') {
      record(module, false);
      printErrors(module);
    }
    if (module.state() !== 'passed' || !isWhole) return;
    record(module, true);
    this.#passed.push(module);
  }

  /**
   * An unhandled error fails the run without failing a test, so it counts against its file, or against all.
   * @param {unknown} _modules
   * @param {{ VITEST_TEST_PATH?: string }[]} errors
   */
  onTestRunEnd(_modules, errors) {
    for (const module of this.#passed) {
      if (errors.some(({ VITEST_TEST_PATH: path = module.moduleId }) => path === module.moduleId))
        record(module, false);
    }
  }
}

/**
 * Vitest prints them only at the end of a run, which may be hours away and is often not reached.
 * @param {import('vitest/node').TestModule} module
 */
function printErrors(module) {
  for (const part of [module, ...module.children.allSuites(), ...module.children.allTests()]) {
    for (const { stack, message, diff } of (part.type === 'test' ? part.result().errors : part.errors()) ?? []) {
      console.error([`${module.relativeModuleId} ${part.fullName ?? ''}`, stack ?? message, diff ?? ''].join('\n'));
    }
  }
}

/**
 * @param {import('vitest/node').TestModule} module
 * @param {boolean} passed
 */
function record(module, passed) {
  const seconds = Math.round(module.diagnostic().duration / 1000);
  const code = codeOf(process.env.TEST_TREE_HASH, module.moduleId);
  appendFileSync(process.env.TEST_RESULTS_FILE, lineOf({ file: module.relativeModuleId, passed, seconds, code }));
}
