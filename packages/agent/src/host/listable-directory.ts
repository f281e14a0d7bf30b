import { type Stats, statSync } from 'node:fs';
import { chmod, mkdir } from 'node:fs/promises';
import { ancestorsOf, isWithin, resolveLinks } from './resolve-links.ts';

/**
 * The mode of the agent's directories among a node's files. Some nodes walk their whole data directory and exit at one
 * that they cannot list, so secrets are protected by the modes of the files instead.
 */
export const LISTABLE = 0o755;

/** Creates a directory and its missing parents, whatever the umask. Existing ones stay as they are. */
export async function makeListable(directory: string): Promise<void> {
  const first = await mkdir(directory, { recursive: true, mode: LISTABLE });
  if (first === undefined) return;
  for (const path of [directory, ...ancestorsOf(directory)])
    if (isWithin(first, path) && (statSync(path).mode & 0o777) !== LISTABLE) await chmod(path, LISTABLE);
}

/** The innermost directory that keeps other users out of `from` but not out of `to`; null if a move exposes nothing. */
export function lostProtection(from: string, to: string): Stats | null {
  const [source, target] = [resolveLinks(from), resolveLinks(to)];
  for (const path of [source, ...ancestorsOf(source)]) {
    if (isWithin(path, target)) break;
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats !== undefined && (stats.mode & 0o001) === 0) return stats;
  }
  return null;
}
