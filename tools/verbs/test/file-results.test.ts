import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { readResults } from './file-results.mjs';

const FILES = {
  good: 'it("a", () => {})',
  bad: 'it("a", () => {}); it("b", () => expect(1).toBe(2))',
  partly: 'it("a", () => {}); it.skip("b", () => {})',
  unloadable: 'throw new Error("no")',
  teardown: 'it("a", () => {}); afterAll(() => { throw new Error("no") })',
  unhandled:
    'it("a", async () => { Promise.reject(new Error("no")); await new Promise((end) => setTimeout(end, 50)) })',
};

it('records a file as passed only if all of it ran without an error', async () => {
  const root = mkdtempSync(join(tmpdir(), 'hoodcloud-file-results-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, `${name}.test.js`), text);
  const path = join(root, 'results.jsonl');
  const args = ['run', '--globals', '--root', root, `--reporter=${join(import.meta.dirname, 'file-results.mjs')}`];
  await runCollected(process.execPath, [join(ROOT, 'node_modules/vitest/vitest.mjs'), ...args], {
    env: { ...process.env, TEST_RESULTS_FILE: path },
  });
  const results = [...readResults(path).values()].map(({ file, passed }) => [file.split('.')[0], passed]);
  expect(Object.fromEntries(results)).toEqual({
    good: true,
    bad: false,
    unloadable: false,
    teardown: false,
    unhandled: false,
  });
});
