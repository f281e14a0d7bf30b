import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';

/**
 * A text that changes when any of the files is written, replaced, created or removed, or gets other attributes. It
 * reads no content. Symlinks are followed, and a directory stands only for its own entries.
 */
export function fingerprintOf(paths: readonly string[]): string {
  return paths.map(describe).join('\n');
}

/** The path and, for a directory, everything below it. A missing path stands for itself. */
export function pathsBelow(path: string): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [path];
  const entries = readdirSync(path, { withFileTypes: true });
  return [
    path,
    ...entries.flatMap((entry) => (entry.isDirectory() ? pathsBelow(join(path, entry.name)) : join(path, entry.name))),
  ];
}

function describe(path: string): string {
  try {
    const { dev, ino, size, ctimeNs } = statSync(path, { bigint: true });
    return `${path} ${dev}:${ino} ${size} ${ctimeNs}`;
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return `${path} ${errnoOf(error)}`;
  }
}
