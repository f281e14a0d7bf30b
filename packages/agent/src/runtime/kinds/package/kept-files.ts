import { createHash } from 'node:crypto';
import { link, readFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { isClientKeyName } from '@hoodcloud/domain/node/key-files';
import { removeDurably, renameDurably, syncFolder } from '../../../host/atomic-file.ts';
import { programType } from '../../../host/file-type.ts';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { callProgram } from '../../../host/run-command.ts';
import { prefixOf } from '../../tree/shared-directory.ts';
import type { StagedPackage } from '../../tree/staged-release.ts';
import { isCode, isKeyFile, isLibrary, isListed, lstatIfThere } from '../../tree/tree-entry.ts';
import type { KeptFile } from '../release-backup.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { query } from './dpkg.ts';

/** `keep_files` as a package's paths. An entry may start at the node's installation or at `/`. */
export function keepFilesOfPackage({ keepFiles = [], installPath }: ReleaseSettings): string[] {
  const prefix = prefixOf(resolveLinks(installPath));
  return keepFiles.flatMap((path) => [path, join(prefix, path).slice(1)]);
}

/** @param tree the new package, unpacked */
export async function findKeptFiles(
  { name, entries, binary }: StagedPackage,
  tree: string,
  settings: ReleaseSettings,
  signal: AbortSignal,
): Promise<KeptFile[]> {
  const installed = (await query('dpkg-query', ['--listfiles', name], signal))
    .split('\n')
    .filter((line) => line.startsWith('/'));
  const sums = (await callProgram('dpkg-query', ['--control-show', name, 'md5sums'], signal)).stdout.split('\n');
  const incoming = new Map(entries.map((entry) => [`/${entry.path}`, entry]));
  const keepFiles = keepFilesOfPackage(settings);
  const kept: KeptFile[] = [];
  for (const path of new Set([...installed, ...incoming.keys()])) {
    const inRelease = relative(prefixOf(`/${binary}`), path);
    const listed = isListed(path.slice(1), keepFiles);
    if (!listed && !isKeyFile(inRelease)) continue;
    const entry = incoming.get(path);
    if (entry ? isCode(entry) : await isCompiled(path)) continue;
    const alwaysStays = lstatIfThere(path) !== null && (listed || isClientKeyName(inRelease));
    const shipped = sums.find((line) => line.slice(34) === path.slice(1))?.slice(0, 32);
    kept.push({ path, samples: alwaysStays ? [] : [shipped ?? [], (await md5Of(join(tree, path))) ?? []].flat() });
  }
  return kept;
}

/**
 * Runs dpkg, and puts the live files back over whatever it did to them. They wait as hard links, and stay there after a
 * failure or crash until a later call succeeds.
 */
export async function keepingFiles(kept: readonly KeptFile[], install: () => Promise<void>): Promise<void> {
  const aside = (path: string): string => join(dirname(path), `.${basename(path)}.hoodcloud-kept`);
  for (const { path, samples } of kept) {
    if (lstatIfThere(aside(path)) !== null || (lstatIfThere(path)?.isDirectory() ?? true)) continue;
    if (samples.length > 0 && samples.includes((await md5Of(path)) ?? '')) continue;
    await link(path, aside(path));
    await syncFolder(dirname(path));
  }
  await install();
  for (const { path } of kept) {
    if (lstatIfThere(aside(path)) === null) continue;
    await renameDurably(aside(path), path);
    // A rename between two links to one file does nothing.
    if (lstatIfThere(aside(path)) !== null) await removeDurably(aside(path));
  }
}

async function isCompiled(path: string): Promise<boolean> {
  return isLibrary(path) || (lstatIfThere(path)?.isFile() === true && (await programType(path)) === 'elf');
}

/** Null for anything but a regular file. */
export async function md5Of(path: string): Promise<string | null> {
  return lstatIfThere(path)?.isFile()
    ? createHash('md5')
        .update(await readFile(path))
        .digest('hex')
    : null;
}
