import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { Results } from './results.ts';
import { RESULTS } from './verdict.ts';

const folder = mkdtempSync(join(tmpdir(), 'drill-results-'));
const file = join(folder, 'results.tsv');
const RUN = {
  run: '1',
  package: 'abc',
  result: 'passed',
  scenario: 'systemd,patch,good',
  missedRelease: false,
  faults: [],
  lines: [],
};

beforeEach(() => rmSync(file, { force: true }));
afterAll(() => rmSync(folder, { recursive: true }));

it('reads back the last verdict of each run', async () => {
  const verdicts = fc.array(
    fc.record({
      run: fc.constantFrom('1', '2', '3'),
      result: fc.constantFrom(...RESULTS),
      missedRelease: fc.boolean(),
      faults: fc.subarray(['no-page', 'cut-off']),
    }),
  );
  const readsBack = (all) => {
    rmSync(file, { force: true });
    for (const one of all) new Results(file).record({ ...RUN, ...one });
    const runs = [...new Set(all.map(({ run }) => run))];
    expect(new Results(file).all).toEqual(runs.map((run) => ({ ...RUN, ...all.findLast((one) => one.run === run) })));
  };
  await fc.assert(fc.property(verdicts, readsBack), { seed: 1, numRuns: 30 });
});

it('reads a file that a spreadsheet has saved on Windows', () => {
  new Results(file).record(RUN);
  writeFileSync(file, `\uFEFF${readFileSync(file, 'utf8').replaceAll('\n', '\t\r\n')}`);
  expect(new Results(file).all).toEqual([RUN]);
});

it('names a line that is no result', () => {
  writeFileSync(file, '\n1\tabc\tfine\tsystemd,patch,good\tmet\n');
  expect(() => new Results(file)).toThrow(`${file}, line 2: expected run, package, result, scenario, release, faults`);
});
