import { lstatSync, readdirSync } from 'node:fs';
import { chmod, lchown, mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ownIds, renameDurably, syncFolder } from '../../host/atomic-file.ts';
import { copyAttributes } from '../../host/extended-attributes.ts';
import { programType } from '../../host/file-type.ts';
import { LISTABLE, makeListable } from '../../host/listable-directory.ts';
import { writeJson } from '../../host/record-file.ts';
import { lstatIfThere } from '../tree/tree-entry.ts';
import { BACKUP_FILE_MODE, readBackupFile } from './backup-manifest.ts';

/** The one directory of a backup that the node cannot list. It exists only while something is being copied. */
export const UNFINISHED_COPY = 'copying';
/** Copies of release 0.2.0 have no such record, because they have the owners and modes themselves. */
const RECORD = 'owners.json';

/** What a copy was before it became the agent's. */
interface Original {
  readonly path: string;
  readonly uid: number;
  readonly mode: number;
  /** An empty file with a program's capabilities, which a change of owner drops. */
  readonly holder?: string;
}

/** Builds `target` where nobody else can open it, because a copy starts out with the mode of its original. */
export async function makePrivately(
  backupDir: string,
  target: string,
  make: (part: string) => Promise<void>,
): Promise<void> {
  const directory = join(backupDir, UNFINISHED_COPY);
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { mode: 0o700 });
  try {
    await make(join(directory, 'part'));
    await renameDurably(join(directory, 'part'), target);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** The directory that records the owners and modes of a tree of copies. */
export function ownersOf(copies: string): string {
  return `${copies}.owners`;
}

/** Makes a tree that anyone can list and only the agent can read or change, after recording how it was. Safe to repeat. */
export async function takeOwnership(tree: string, owners: string): Promise<void> {
  for (const { path } of (await readBackupFile<Original[]>(join(owners, RECORD))) ??
    (await recordOriginals(tree, owners))) {
    const isDirectory = lstatIfThere(join(tree, path))?.isDirectory();
    await give(join(tree, path), process.getuid?.() ?? 0, isDirectory ? LISTABLE : BACKUP_FILE_MODE);
  }
}

/** Gives a copy of such a tree its owners and modes back. @throws HostError `backup_corrupt` */
export async function returnOwnership(tree: string, owners: string): Promise<void> {
  // Directories come after their content, which their owner could otherwise exchange meanwhile.
  for (const { path, uid, mode, holder } of (
    (await readBackupFile<Original[]>(join(owners, RECORD))) ?? []
  ).toReversed()) {
    const file = join(tree, path);
    if (holder !== undefined && lstatIfThere(file)?.isFile()) await copyAttributes(join(owners, holder), file);
    await give(file, uid, mode);
  }
}

async function give(path: string, uid: number, mode: number): Promise<void> {
  const stats = lstatIfThere(path);
  if (stats === null || stats.isSymbolicLink()) return;
  if (stats.uid !== uid) await lchown(path, uid, -1);
  await chmod(path, mode);
}

async function recordOriginals(tree: string, owners: string): Promise<Original[]> {
  const own = ownIds();
  await makeListable(owners);
  const originals: Original[] = [];
  const paths = [''];
  for (const path of paths) {
    const file = join(tree, path);
    const stats = lstatSync(file);
    if (stats.isDirectory()) paths.push(...readdirSync(file).map((name) => join(path, name)));
    const isOthersProgram = stats.isFile() && stats.uid !== own.uid && (stats.mode & 0o111) !== 0;
    const holder = isOthersProgram && (await programType(file)) === 'elf' ? String(originals.length) : null;
    if (holder !== null) {
      await writeFile(join(owners, holder), '');
      await copyAttributes(file, join(owners, holder));
      await syncFolder(join(owners, holder));
    }
    originals.push({ path, uid: stats.uid, mode: stats.mode & 0o7777, ...(holder !== null && { holder }) });
  }
  await writeJson(join(owners, RECORD), originals);
  await syncFolder(dirname(owners));
  return originals;
}
