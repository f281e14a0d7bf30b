import { readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { orNullOn } from '../errors/agent-error.ts';

const MAX_LINKS = 40;

/**
 * Resolves symlinks as far as they lead, even if the path does not exist. An interrupted switch of a directory leaves
 * links dangling, and the agent must still find where they point.
 */
export function resolveLinks(path: string, linksLeft = MAX_LINKS): string {
  const real = orNullOn(linksLeft === 0 ? [] : ['ENOENT', 'ENOTDIR'], () => realpathSync.native(path));
  if (real !== null) return real;
  const inParent = join(resolveLinks(dirname(path), linksLeft), basename(path));
  const target = (): string => resolveLinks(resolve(dirname(inParent), readlinkSync(inParent)), linksLeft - 1);
  return orNullOn(['ENOENT', 'ENOTDIR', 'EINVAL'], target) ?? inParent;
}

/** Whether `path` is `directory` or below it. Both must be normalized. */
export function isWithin(directory: string, path: string): boolean {
  return path === directory || path.startsWith(directory.endsWith(sep) ? directory : `${directory}${sep}`);
}

/** The directories above a path, nearest first: up to `/` for an absolute path, and without `.` for a relative one. */
export function ancestorsOf(path: string): string[] {
  const parent = dirname(path);
  return parent === path || parent === '.' ? [] : [parent, ...ancestorsOf(parent)];
}
