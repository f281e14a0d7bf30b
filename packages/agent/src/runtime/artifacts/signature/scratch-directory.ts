import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { explainingHostErrors } from '../../../host/host-error.ts';

/** Runs `work` with a private, empty directory for small files, and removes it afterwards. */
export function withScratchDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  return explainingHostErrors(`check a signature in ${tmpdir()}`, async () => {
    const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-signature-'));
    try {
      return await work(directory);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  });
}
