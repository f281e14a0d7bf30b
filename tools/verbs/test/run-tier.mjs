import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { ROOT } from '../../bootstrap/paths.mjs';
import { runVisible } from '../../bootstrap/run-command.mjs';

/**
 * Runs one vitest project, showing its own output live, and counts from its JSON report.
 * @returns {Promise<{ tier: string, passed: number, failed: number, skipped: number, seconds: number, interrupted: boolean, failures?: string[], note?: string }>}
 */
export async function runTier(tier, vitestArgs) {
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-test-'));
  const report = join(folder, 'report.json');
  const started = Date.now();
  try {
    const args = [
      join(ROOT, 'node_modules/vitest/vitest.mjs'),
      ...['run', '--project', tier, '--passWithNoTests'],
      ...['--reporter=default', '--reporter=json', `--outputFile.json=${report}`],
      ...vitestArgs,
    ];
    const env = { ...process.env, TEST_BUNDLES_DIR: folder };
    const { code, interrupted } = await runVisible(process.execPath, args, { env });
    return { tier, seconds: (Date.now() - started) / 1000, interrupted, ...count(report, code) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Counts tests. A file that fails to load, or a run that fails after its last test, counts as one failure, so that a
 * failed run never reports "0 failed".
 */
export function count(report, exitCode) {
  if (!existsSync(report)) {
    // vitest writes no report when a filter matched no file
    return exitCode === 0
      ? { passed: 0, failed: 0, skipped: 0, failures: [] }
      : { passed: 0, failed: 1, skipped: 0, failures: [], note: 'vitest ended without a report' };
  }
  const { testResults, numPassedTests, numFailedTests, numPendingTests, numTodoTests } = JSON.parse(
    readFileSync(report, 'utf8'),
  );
  const brokenFiles = testResults.filter(
    (file) => file.status === 'failed' && !file.assertionResults.some((test) => test.status === 'failed'),
  );
  const failed = numFailedTests + brokenFiles.length;
  const failures = [...testResults.flatMap(failuresOf), ...brokenFiles.map(brokenFile)];
  const counted = { passed: numPassedTests, failed, skipped: numPendingTests + numTodoTests, failures };
  if (failed > 0 || exitCode === 0) return counted;
  return { ...counted, failed: 1, note: `vitest ended with ${exitCode} though every test passed` };
}

/** One line for each failed test: its file, its name and the first line of its error. */
function failuresOf({ name, assertionResults }) {
  const failed = assertionResults.filter(({ status }) => status === 'failed');
  return failed.map(
    ({ fullName, failureMessages }) =>
      `${relative(ROOT, name)} > ${fullName}: ${firstLine(failureMessages.join('\n'))}`,
  );
}

function brokenFile({ name, message }) {
  return `${relative(ROOT, name)}: ${firstLine(message)}`;
}

function firstLine(text) {
  return (text ?? '').trim().split('\n', 1)[0].slice(0, 300);
}
