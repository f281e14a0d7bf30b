import { mkdirSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { keyFileKind } from '@hoodcloud/domain/node/key-files';
import { syncFolder } from '../../host/atomic-file.ts';
import { ancestorsOf } from '../../host/resolve-links.ts';
import { setOwnerAndMode } from './copy-tree.ts';
import { lstatIfThere } from './tree-entry.ts';

/**
 * The files and directories below `root` that are not the release's. A directory without any file of the release is
 * listed but not entered, because it may hold a database.
 * @param release paths relative to `root`
 */
export function ownFiles(root: string, release: Iterable<string>): string[] {
  const paths = new Set(release);
  const entered = new Set([...new Set([...paths].map(dirname))].flatMap((path) => [path, ...ancestorsOf(path)]));
  const below = (directory: string): string[] =>
    readdirSync(join(root, directory), { withFileTypes: true }).flatMap((child) => {
      const path = directory === '' ? child.name : `${directory}/${child.name}`;
      if (child.isDirectory() && (paths.has(path) || entered.has(path))) return below(path);
      return paths.has(path) || child.name.startsWith('.download-') ? [] : [path];
    });
  return lstatIfThere(root) === null ? [] : below('').sort();
}

/**
 * Moves the operator's files from one release's directory to another's. One whose name is taken there stays where it
 * is, so nothing is overwritten. Safe to repeat.
 * @param makeWay called for a path that is taken, which it may free
 */
export async function moveOwnFiles(
  from: string,
  to: string,
  paths: readonly string[],
  makeWay?: (path: string) => Promise<void>,
): Promise<void> {
  const changed = new Set<string>();
  const move = async (path: string): Promise<void> => {
    const [source, target] = [join(from, path), join(to, path)];
    if (lstatIfThere(target) !== null) await makeWay?.(path);
    const taken = lstatIfThere(target);
    if (taken?.isDirectory()) {
      // The files of two signing databases must not mix.
      const merges = lstatIfThere(source)?.isDirectory() && keyFileKind(path) !== 'signing_state';
      if (merges) for (const name of readdirSync(source).sort()) await move(join(path, name));
      return;
    }
    if (taken !== null) return;
    for (const made of await makeParents(from, to, path)) changed.add(dirname(made));
    renameSync(source, target);
    changed.add(dirname(source)).add(dirname(target));
  };
  for (const path of paths) await move(path);
  await Promise.all([...changed].map(syncFolder));
}

/** Creates the missing directories above `path` in `to`, with the owners and modes of those in `from`. */
export async function makeParents(from: string, to: string, path: string): Promise<string[]> {
  const made: string[] = [];
  for (const parent of ['', ...ancestorsOf(path).toReversed()]) {
    const like = lstatIfThere(join(from, parent));
    if (like === null || lstatIfThere(join(to, parent)) !== null) continue;
    mkdirSync(join(to, parent));
    await setOwnerAndMode(join(to, parent), like, like.mode & 0o7777);
    made.push(join(to, parent));
  }
  return made;
}
