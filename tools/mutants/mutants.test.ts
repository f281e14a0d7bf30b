import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findStaleMutants } from '../checks/mutants.mjs';
import { readReport, runMutant } from './run-mutant.mjs';

const MUTANT = { name: 'm', guarantee: 'g', file: 'a.ts', find: 'x < 1', replace: '$& || y', test: 'a.test.ts' };
const SOURCE = 'if (x < 1) stop();';

describe('the check that mutants still apply', () => {
  const check = (files: Record<string, string>, mutant = MUTANT) => findStaleMutants([mutant], (file) => files[file]);
  const files = { 'a.ts': SOURCE, 'a.test.ts': '' };

  it('accepts a fragment that occurs once', async () => {
    expect(await check(files)).toBeUndefined();
  });

  it.each([
    ['the fragment is gone', { ...files, 'a.ts': 'if (x < 2) stop();' }, 'contains it 0 times'],
    ['the fragment is ambiguous', { ...files, 'a.ts': SOURCE + SOURCE }, 'contains it 2 times'],
    ['the source file is gone', { 'a.test.ts': '' }, 'a.ts does not exist'],
    ['the test file is gone', { 'a.ts': SOURCE }, 'a.test.ts does not exist'],
  ])('fails when %s', async (_, changed, message) => {
    expect(await check(changed)).toContain(message);
  });

  it('fails when the replacement equals the fragment', async () => {
    expect(await check(files, { ...MUTANT, replace: MUTANT.find })).toContain('changes nothing');
  });
});

it.each([
  ['passed', 'failed', true],
  ['passed', 'passed', false],
  ['passed', 'broken', false],
  ['failed', 'failed', false],
] as const)('test %s without the change and %s with it: killed is %s', async (before, after, killed) => {
  const copy = mkdtempSync(join(tmpdir(), 'hoodcloud-mutant-test-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  writeFileSync(join(copy, 'a.ts'), SOURCE);
  writeFileSync(join(copy, 'a.test.ts'), '');
  const source = () => readFileSync(join(copy, 'a.ts'), 'utf8');
  const runTest = async () => ({ status: source() === 'if ($& || y) stop();' ? after : before, detail: '' });
  expect(await runMutant(MUTANT, copy, new Map(), runTest)).toMatchObject({ killed });
  expect(source()).toBe(SOURCE);
});

it.each([
  [['passed', 'skipped'], 0, 'passed'],
  [['passed', 'failed'], 1, 'failed'],
  [['skipped'], 0, 'broken'],
  [['passed'], 1, 'broken'],
  [[], 1, 'broken'],
])('a report with tests %j and exit code %i counts as %s', (statuses, exitCode, status) => {
  const report = { testResults: [{ assertionResults: statuses.map((one) => ({ status: one })) }] };
  expect(readReport(report, exitCode).status).toBe(status);
});
