import { basename, dirname, join } from 'node:path';
import { isKeyOrState } from '../../host/confined-path.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { packageOf } from '../artifacts/package-owner.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { isSharedDirectory, prefixOf } from '../tree/shared-directory.ts';
import { lstatIfThere } from '../tree/tree-entry.ts';
import type { ReleaseSettings } from './release-kind.ts';

/**
 * Whether a release may write a file without the host's explicit permission. A manifest must not be able to replace
 * other software, so in a directory like /usr/local/bin the file must evidently belong to the node.
 * @param path absolute, with symlinks resolved
 */
export async function isReleasePath(
  path: string,
  { installPath, releaseFiles = [] }: ReleaseSettings,
): Promise<boolean> {
  if (releaseFiles.some((allowed) => resolveLinks(allowed) === path)) return true;
  const binary = resolveLinks(installPath);
  const prefix = prefixOf(binary);
  if (!isSharedDirectory(prefix)) return isWithin(prefix, path) && path !== prefix;
  const name = basename(path);
  if (![dirname(binary), join(prefix, 'lib')].includes(dirname(path)) || name.startsWith('.')) return false;
  if (lstatIfThere(path) === null) return name.replace(/^lib/, '').startsWith(basename(installPath));
  const owner = await packageOf(path);
  return owner === null || owner === (await packageOf(binary));
}

/** @throws RuntimeError `path_refused`, also for the name of a key file */
export async function requireReleasePath(path: string, settings: ReleaseSettings): Promise<void> {
  if (isKeyOrState(path)) {
    throw new RuntimeError(
      'path_refused',
      `the release may not write ${path}: keys, signing states and databases are never touched by an upgrade`,
    );
  }
  if (!(await isReleasePath(path, settings))) {
    throw new RuntimeError(
      'path_refused',
      `the release may not write ${path}, which is not in a directory that only ${basename(settings.installPath)} uses: add it to release_files in agent.yaml`,
    );
  }
}
