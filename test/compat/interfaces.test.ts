import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
import { droppedLibraries } from '../../tools/compat/release-libraries.ts';
import { checkOutRelease } from '../../tools/compat/release-tree.ts';

it('a shallow clone is told to fetch its history', async () => {
  const clone = mkdtempSync(join(tmpdir(), 'hoodcloud-shallow-'));
  try {
    execFileSync('git', ['clone', '--quiet', '--bare', '--depth', '1', `file://${ROOT}`, clone]);
    await expect(checkOutRelease('0.1.0', clone)).rejects.toMatchObject({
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
