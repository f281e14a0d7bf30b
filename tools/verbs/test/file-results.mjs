import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { cacheDir, ROOT } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { workTreeHash } from '../../checks/tracked-files.mjs';

/** @typedef {{ file: string, passed: boolean, seconds: number }} FileResult */

/** @returns {Promise<string>} where full runs record their results for the work tree as it is now */
export async function resultsPath() {
  return join(cacheDir(), 'full-runs', `${await workTreeHash()}.jsonl`);
}

/**
 * @param {string} path
 * @returns {Map<string, FileResult>} the last result of each file
 */
export function readResults(path) {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
  return new Map(lines.map((line) => JSON.parse(line)).map((result) => [result.file, result]));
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
    if (module.state() === 'failed') record(module, false);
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
 * @param {import('vitest/node').TestModule} module
 * @param {boolean} passed
 */
function record(module, passed) {
  const path = process.env.TEST_RESULTS_FILE;
  const seconds = Math.round(module.diagnostic().duration / 1000);
  mkdirSync(dirname(path), { recursive: true });
  appendFileSync(path, `${JSON.stringify({ file: module.relativeModuleId, passed, seconds })}\n`);
}
