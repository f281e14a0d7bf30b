import { chmodSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { postgresFolder, temporalFolder } from '../dev/data-directory.ts';

/** Creates a data directory, and closes it to other users. Under root, the user postgres must pass through it. */
export function makeDataDirectory(dataDir: string): void {
  const mode = process.getuid?.() === 0 ? 0o711 : 0o700;
  mkdirSync(dirname(dataDir), { recursive: true, mode: 0o755 });
  const folders = { [dataDir]: mode, [postgresFolder(dataDir)]: mode, [temporalFolder(dataDir)]: 0o700 };
  for (const [folder, wanted] of Object.entries(folders)) {
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, wanted);
  }
}
