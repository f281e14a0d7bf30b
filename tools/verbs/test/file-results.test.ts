import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { readResults, statusOf, tidyResults } from './file-results.mjs';

const FILES = {
  good: 'it("a", () => {})',
  bad: 'it("a", () => {}); it("b", () => expect(1).toBe(2))',
  partly: 'it("a", () => {}); it.skip("b", () => {})',
  unloadable: 'throw new Error("no")',
  teardown: 'it("a", () => {}); afterAll(() => { throw new Error("no") })',
  unhandled:
    'it("a", async () => { Promise.reject(new Error("no")); await new Promise((end) => setTimeout(end, 50)) })',
};

function newDirectory() {
  const root = mkdtempSync(join(tmpdir(), 'hoodcloud-file-results-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return { root, path: join(root, 'results.tsv') };
}

it('a file has passed only if all of it ran without an error, and until it or the work tree changes', async () => {
  const { root, path } = newDirectory();
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, `${name}.test.js`), text);
  const args = ['run', '--globals', '--root', root, `--reporter=${join(import.meta.dirname, 'file-results.mjs')}`];
  const { output } = await runCollected(process.execPath, [join(ROOT, 'node_modules/vitest/vitest.mjs'), ...args], {
    env: { ...process.env, TEST_RESULTS_FILE: path, TEST_TREE_HASH: 'tree' },
  });
  const status = (name, tree = 'tree') => statusOf(readResults(path).get(`${name}.test.js`), tree, root);
  expect(Object.fromEntries(Object.keys(FILES).map((name) => [name, status(name)]))).toEqual({
    good: 'passed',
    bad: 'failed',
    partly: 'not run',
    unloadable: 'failed',
    teardown: 'failed',
    unhandled: 'failed',
  });
  expect(output).toMatch(/bad\.test\.js.*\n.*Error/);
  expect(status('good', 'another tree')).toBe('outdated');
  writeFileSync(join(root, 'good.test.js'), FILES.bad);
  expect(status('good')).toBe('outdated');
});

it('keeps the last result of each file that exists, also from a checkout with Windows line ends', () => {
  const { path } = newDirectory();
  const lines = [
    'package.json\tpassed\t1\ta',
    'gone\tpassed\t2\ta',
    'package.json\tfailed\t3\tb',
    'LICENSE\tpassed\t4\tb',
  ];
  writeFileSync(path, lines.join('\r\n'));
  tidyResults(path);
  expect(readFileSync(path, 'utf8')).toBe('LICENSE\tpassed\t4\tb\npackage.json\tfailed\t3\tb\n');
});

it('names a line that is not a result, and leaves the file as it is', () => {
  const { path } = newDirectory();
  const text = 'LICENSE\tpassed\t4\tb\n<<<<<<< HEAD\n';
  writeFileSync(path, text);
  expect(() => tidyResults(path)).toThrow(`${path}:2 is not the result of a test file`);
  expect(readFileSync(path, 'utf8')).toBe(text);
});
