import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCollected } from '../bootstrap/run-command.mjs';
import { envToRun } from '../verbs/test/full-run.mjs';
import { mutate, tierOf, whyStale } from './apply-mutant.mjs';

/** @typedef {{ status: 'passed' | 'failed' | 'broken', detail: string }} TestRun */

/**
 * Runs the mutant's test file without and with the change, and restores the source file.
 * @param {import('./apply-mutant.mjs').Mutant} mutant
 * @param {string} copy a copy of the work tree
 * @param {Map<string, TestRun>} baselines results without a change by test file, so that each runs once
 * @returns {Promise<{ killed: boolean, detail: string }>}
 */
export async function runMutant(mutant, copy, baselines, runTest = runVitest) {
  const read = (file) => (existsSync(join(copy, file)) ? readFileSync(join(copy, file), 'utf8') : undefined);
  const stale = whyStale(mutant, read);
  if (stale) return { killed: false, detail: stale };
  if (!baselines.has(mutant.test)) baselines.set(mutant.test, await runTest(mutant, copy));
  const before = baselines.get(mutant.test);
  if (before.status !== 'passed') {
    return { killed: false, detail: `the test file does not pass without the change: ${before.detail}` };
  }
  const source = read(mutant.file);
  writeFileSync(join(copy, mutant.file), mutate(mutant, source));
  try {
    const { status, detail } = await runTest(mutant, copy);
    return { killed: status === 'failed', detail };
  } finally {
    writeFileSync(join(copy, mutant.file), source);
  }
}

/** @returns {Promise<TestRun>} */
async function runVitest(mutant, copy) {
  const report = join(copy, 'mutant-report.json');
  rmSync(report, { force: true });
  const { code, output } = await runCollected(
    process.execPath,
    [
      join(copy, 'node_modules/vitest/vitest.mjs'),
      ...['run', '--root', copy, '--project', tierOf(mutant), mutant.test, '--bail=1'],
      ...['--reporter=json', `--outputFile.json=${report}`],
    ],
    { cwd: copy, env: { ...process.env, ...envToRun([mutant.test]), NO_COLOR: '1' } },
  );
  if (existsSync(report)) return readReport(JSON.parse(readFileSync(report, 'utf8')), code);
  return { status: 'broken', detail: `vitest exited with ${code}: ${output.trimEnd().split('\n').at(-1)}` };
}

/**
 * Only a failed test counts as `failed`. A file that does not load says nothing about the guarantee.
 * @returns {TestRun}
 */
export function readReport({ testResults }, exitCode) {
  const tests = testResults.flatMap(({ assertionResults }) => assertionResults);
  const failed = tests.find(({ status }) => status === 'failed');
  if (failed) return { status: 'failed', detail: `"${failed.fullName}" failed` };
  if (exitCode === 0 && tests.some(({ status }) => status === 'passed')) {
    return { status: 'passed', detail: 'every test passed' };
  }
  const message = testResults[0]?.message?.split('\n')[0];
  return { status: 'broken', detail: message || `vitest exited with ${exitCode}, but no test failed` };
}
