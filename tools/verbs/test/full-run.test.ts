import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ROOT } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { envToRun } from './full-run.mjs';

const SHORT = ['a.test.ts', 'b.e2e.test.ts', 'disk-full.db.test.ts'];
const LONG = ['c.full.test.ts', 'd.full.e2e.test.ts'];

let root: string;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'hoodcloud-full-run-'));
  mkdirSync(join(root, 'test'));
  for (const name of [...SHORT, ...LONG]) writeFileSync(join(root, 'test', name), '');
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function filesFound(variables: Record<string, string>): Promise<string[]> {
  const args = ['list', '--filesOnly', '--json', '--root', root, '--config', join(ROOT, 'vitest.config.ts')];
  const env = { ...process.env, HOODCLOUD_TEST_FULL: undefined, ...variables };
  const { stdout } = await runCollected(process.execPath, [join(ROOT, 'node_modules/vitest/vitest.mjs'), ...args], {
    env,
  });
  return (JSON.parse(stdout) as { file: string }[]).map(({ file }) => basename(file)).sort();
}

it('npm test leaves the long tests out', async () => {
  expect(await filesFound(envToRun(SHORT))).toEqual(SHORT);
});

it('a full run finds every test, each in one tier', async () => {
  expect(await filesFound(envToRun(LONG))).toEqual([...SHORT, ...LONG].sort());
});
