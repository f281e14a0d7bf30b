import { chmodSync, existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { postgresFolder, temporalFolder } from '../embedded/data-directory.ts';

/**
 * Creates a data directory and closes its stores to other users. An existing directory is not closed itself, because
 * it may be shared. Under root, the user postgres must be able to pass through.
 */
export function makeDataDirectory(dataDir: string): void {
  const passage = process.getuid?.() === 0 ? 0o011 : 0;
  const mode = existsSync(dataDir) ? statSync(dataDir).mode & 0o7777 : 0o700;
  mkdirSync(dirname(dataDir), { recursive: true, mode: 0o755 });
  const modes = new Map([
    [dataDir, mode | passage],
    [postgresFolder(dataDir), 0o700 | passage],
    [temporalFolder(dataDir), 0o700],
  ]);
  for (const [folder, wanted] of modes) {
    mkdirSync(folder, { recursive: true });
    if ((statSync(folder).mode & 0o7777) !== wanted) chmodSync(folder, wanted);
  }
}
