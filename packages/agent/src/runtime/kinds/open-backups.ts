import { constants } from 'node:fs';
import { chmod, open, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { LISTABLE } from '../../host/listable-directory.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { BACKUP_FILE_MODE, backupRoot } from '../backup/backup-manifest.ts';
import { ownersOf, takeOwnership, UNFINISHED_COPY } from '../backup/private-copies.ts';
import { lstatIfThere } from '../tree/tree-entry.ts';
import { copiesOf, ORIGINALS } from './release-backup.ts';

/**
 * Lets the node list the directories that releases up to 0.2.0, or a crash, left closed. Each is opened only after the
 * files in it have been made private. No backup may be in progress.
 */
export async function openBackups(dataDir: string): Promise<void> {
  await opening(backupRoot(dataDir), async (root) => {
    for (const name of await namesInFolder(root)) {
      if (!name.startsWith('checkpoint')) await opening(join(root, name), openAttempt);
    }
  });
  await opening(join(dataDir, ORIGINALS), async (root, isClosed) => {
    for (const name of isClosed ? await namesInFolder(root) : []) {
      if (/^[0-9a-f]{12}$/.test(name)) await takeOwnership(join(root, name), ownersOf(join(root, name)));
    }
  });
}

async function openAttempt(backupDir: string, isClosed: boolean): Promise<void> {
  const before = await stat(backupDir);
  await rm(join(backupDir, UNFINISHED_COPY), { recursive: true, force: true });
  if (isClosed) {
    const copies = copiesOf(backupDir);
    if (lstatIfThere(copies)?.isDirectory()) await takeOwnership(copies, ownersOf(copies));
    for (const name of ['binaries', 'configs', 'drift']) await opening(join(backupDir, name), closeFiles);
    for (const name of ['binaries', 'configs', '']) await opening(join(backupDir, 'attributes', name));
  }
  // Retention orders the backups by this time.
  if ((await stat(backupDir)).mtimeMs !== before.mtimeMs) await utimes(backupDir, before.atime, before.mtime);
}

async function closeFiles(directory: string): Promise<void> {
  for (const name of await namesInFolder(directory)) {
    if (lstatIfThere(join(directory, name))?.isFile()) await chmod(join(directory, name), BACKUP_FILE_MODE);
  }
}

/** Works on the agent's own directories only, and by descriptor, because the node's user can rename the topmost. */
async function opening(path: string, first?: (directory: string, isClosed: boolean) => Promise<void>): Promise<void> {
  const found = lstatIfThere(path);
  if (!found?.isDirectory() || found.uid !== process.getuid?.()) return;
  const handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    if ((await handle.stat()).ino !== found.ino) return;
    const isClosed = (found.mode & 0o777) === 0o700;
    await first?.(`/proc/${process.pid}/fd/${handle.fd}`, isClosed);
    if (isClosed) await handle.chmod(LISTABLE);
  } finally {
    await handle.close();
  }
}
