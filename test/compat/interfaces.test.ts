import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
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
