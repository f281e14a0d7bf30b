import { randomUUID } from 'node:crypto';
import { linkSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { keyFileKind } from '@hoodcloud/domain/node/key-files';
import { removeFolderIfEmpty, syncFolder } from '../../host/atomic-file.ts';
import { hashFile } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { ancestorsOf } from '../../host/resolve-links.ts';
import { makeParents, moveOwnFiles } from './own-files.ts';
import { isLibrary, isProtected, lstatIfThere } from './tree-entry.ts';

/** SQLite would apply these to another database of the same name. */
const JOURNALS = ['-wal', '-shm', '-journal'];

/** A symlink is about to move from one release's directory to another's, while the node is stopped. */
interface Move {
  readonly from: string;
  readonly to: string;
  readonly keepFiles?: readonly string[] | undefined;
}

/** Frees a protected path in `to` for the live file. What was there moves to `.NAME.displaced-ID`, unless it is the same. */
export async function displace({ from, to, keepFiles }: Move, path: string): Promise<void> {
  const [live, rival] = [lstatIfThere(join(from, path)), lstatIfThere(join(to, path))];
  if (rival === null || !isProtected(path, keepFiles)) return;
  if (rival.isDirectory() && live?.isDirectory() && !isState(path)) return;
  const isSame =
    live?.isFile() &&
    rival.isFile() &&
    live.size === rival.size &&
    (await hashFile(join(from, path))) === (await hashFile(join(to, path)));
  const journals = JOURNALS.map((end) => path + end).filter((one) => lstatIfThere(join(to, one)) !== null);
  const aside = join(dirname(to), `.${basename(to)}.displaced-${randomUUID().slice(0, 8)}`);
  await moveOwnFiles(to, aside, isSame ? journals : [...journals, path]);
  if (isSame) rmSync(join(to, path));
}

/**
 * Gives `to` the protected files as they are now, as hard links, where both directories stay complete. Safe to repeat.
 * @param isReturn `to` was in use before. Newer files stay there, since the node may reach them without the symlink.
 */
export async function shareLiveFiles(move: Move, isReturn: boolean): Promise<void> {
  const { from, to, keepFiles } = move;
  const live = await protectedIn(from, keepFiles);
  const states = live.filter(isState);
  const rivals = states.length === 0 ? [] : await signingStateIn(to);
  // Signing state may be a database of many files, so it is taken from one side as a whole.
  const keepsState = isReturn && newest(to, rivals) > newest(from, states);
  for (const path of keepsState ? [] : rivals) if (!states.includes(path)) await displace(move, path);
  const changed = new Set<string>();
  for (const path of live) {
    const stays = isState(path) ? keepsState : isReturn && newest(to, [path]) > newest(from, [path]);
    if (stays || isShared(move, path)) continue;
    await displace(move, path);
    for (const made of [...(await makeParents(from, to, path)), join(to, path)]) changed.add(dirname(made));
    linkSync(join(from, path), join(to, path));
  }
  await Promise.all([...changed].map(syncFolder));
}

/** Removes from an abandoned directory what `to` has too. */
export async function unshareLiveFiles(move: Move): Promise<void> {
  for (const path of await protectedIn(move.from, move.keepFiles)) {
    if (!isShared(move, path) || lstatIfThere(join(move.from, path))?.nlink === 1) continue;
    rmSync(join(move.from, path));
    for (const parent of ancestorsOf(path)) await removeFolderIfEmpty(join(move.from, parent));
  }
}

export async function signingStateIn(root: string): Promise<string[]> {
  return (await protectedIn(root, [])).filter(isState);
}

function isState(path: string): boolean {
  return keyFileKind(path) === 'signing_state';
}

function isShared({ from, to }: Move, path: string): boolean {
  return lstatIfThere(join(from, path))?.ino === lstatIfThere(join(to, path))?.ino;
}

function newest(root: string, paths: readonly string[]): number {
  return paths.reduce((latest, path) => Math.max(latest, lstatIfThere(join(root, path))?.mtimeMs ?? 0), 0);
}

/** Regular files only, without the release's programs and the agent's directories. */
async function protectedIn(root: string, keepFiles: Move['keepFiles']): Promise<string[]> {
  const found: string[] = [];
  const directories = lstatIfThere(root)?.isDirectory() ? [''] : [];
  for (const directory of directories) {
    for (const child of readdirSync(join(root, directory), { withFileTypes: true })) {
      const path = join(directory, child.name);
      if (/^\.(upgrade-|download-|.*\.release\.json$)/.test(child.name)) continue;
      if (child.isDirectory()) directories.push(path);
      if (!child.isFile() || !isProtected(path, keepFiles) || isLibrary(path)) continue;
      if ((await programType(join(root, path))) === null) found.push(path);
    }
  }
  return found.sort();
}
