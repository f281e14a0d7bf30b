import { realpath } from 'node:fs/promises';
import { dirname, isAbsolute, normalize, sep } from 'node:path';
import { keyFileKind } from '@hoodcloud/domain/node/key-files';
import { nullOn } from '../errors/agent-error.ts';
import { followLinks } from './atomic-file.ts';
import { HostError } from './host-error.ts';
import { isWithin } from './resolve-links.ts';

/**
 * Checks that an upgrade may write a config path, and returns the real file behind it.
 * @param roots absolute directories from the agent's configuration
 * @throws HostError `path_refused`
 */
export async function confinePath(path: string, roots: readonly string[]): Promise<string> {
  if (!isAbsolute(path) || normalize(path) !== path || path.endsWith(sep)) {
    throw refused(path, 'it must be absolute, name a file and contain no "..", "." or double slash');
  }
  refuseByName(path);
  const target = await followLinks(path);
  refuseByName(target);
  const folder = await realpath(dirname(target)).catch(nullOn('ENOENT'));
  if (folder === null) throw refused(path, `its directory ${dirname(path)} doesn't exist`);
  for (const root of roots) if (isWithin((await realpath(root).catch(nullOn('ENOENT'))) ?? root, folder)) return target;
  const allowed = roots.length > 0 ? roots.join(', ') : 'none';
  throw refused(path, `it resolves to a path outside the config_roots of the agent's configuration (${allowed})`);
}

/** Whether the path has a well-known name of a key, a signing state or a database. */
export function isKeyOrState(path: string): boolean {
  const kind = keyFileKind(path);
  return kind === 'key' || kind === 'signing_state' || isDatabase(path);
}

export function isDatabase(path: string): boolean {
  return /\.(sqlite|db|ldb|sst)$/.test(path);
}

function refuseByName(path: string): void {
  if (isKeyOrState(path)) throw refused(path, 'keys, signing states and databases are never touched by an upgrade');
}

function refused(path: string, why: string): HostError {
  return new HostError('path_refused', `the config path ${path} is refused: ${why}`);
}
