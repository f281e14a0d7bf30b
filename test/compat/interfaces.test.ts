import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
import { findBreaks } from '../../tools/compat/find-breaks.ts';
import { type Interfaces, readInterfaces } from '../../tools/compat/interfaces.ts';
import { droppedLibraries } from '../../tools/compat/release-libraries.ts';
import { checkOutRelease, type ReleaseTree } from '../../tools/compat/release-tree.ts';
import { ADDITIONS, BREAKS, type Edit } from './planted-changes.ts';

const SLOW_MS = 180_000;
const trees: ReleaseTree[] = [];
let release: Interfaces;

/** Changes are planted in a copy of the release, so they never go stale as today's code changes. */
async function releaseWith(edits: readonly Edit[]): Promise<Interfaces> {
  const tree = await checkOutRelease();
  trees.push(tree);
  for (const edit of edits) edit(join(tree.root, 'packages'));
  return readInterfaces(tree.root);
}

beforeAll(async () => {
  release = await releaseWith([]);
}, SLOW_MS);
afterAll(() => {
  for (const tree of trees) tree.dispose();
}, SLOW_MS);

it('today’s interfaces break no user of 0.1.0', { timeout: SLOW_MS }, async () => {
  expect(await findBreaks(release, await readInterfaces(ROOT))).toEqual([]);
});

it('additions pass', { timeout: SLOW_MS }, async () => {
  const extended = await releaseWith(ADDITIONS);
  expect(await findBreaks(release, extended)).toEqual([]);
  const areas = (await findBreaks(extended, release)).map((line) => line.split(':')[0]);
  expect(new Set(areas), 'each addition was seen').toEqual(new Set(BREAKS.map(([line]) => line.split(':')[0])));
});

describe('a planted break is reported', () => {
  let found: string[];
  beforeAll(async () => {
    found = await findBreaks(release, await releaseWith(BREAKS.map(([, edit]) => edit)));
  }, SLOW_MS);

  it.each(BREAKS.map(([line]) => line))('%s', (line) => {
    const [area = '', ...rest] = line.split(': ');
    expect(found.filter((it) => it.startsWith(`${area}: `)).join('\n')).toContain(rest.join(': '));
  });
});

it('a shallow clone is told to fetch its history', async () => {
  const clone = mkdtempSync(join(tmpdir(), 'hoodcloud-shallow-'));
  try {
    execFileSync('git', ['clone', '--quiet', '--bare', '--depth', '1', `file://${ROOT}`, clone]);
    await expect(checkOutRelease(clone)).rejects.toMatchObject({
      message: expect.stringContaining('the clone is shallow'),
      advice: expect.stringContaining('git fetch --unshallow'),
    });
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
});

it('installed libraries are reused unless one that the release needs has another version', () => {
  const locked = { 'packages/cli': { version: '0.1.0' }, 'node_modules/zod': { version: '4.6.7' } };
  const later = { 'packages/cli': { version: '0.2.0' }, 'node_modules/new': { version: '1.0.0' } };
  expect(droppedLibraries(locked, { ...locked, ...later })).toEqual([]);
  expect(droppedLibraries(locked, later)).toEqual(['node_modules/zod']);
  expect(droppedLibraries(locked, { ...locked, 'node_modules/zod': { version: '4.7.0' } })).toBeNull();
  expect(droppedLibraries({ 'node_modules/native': { version: '1.0.0', hasInstallScript: true } }, later)).toBeNull();
});
