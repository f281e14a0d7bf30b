import { readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { isClientKeyName } from '@hoodcloud/domain/node/key-files';
import { isDatabase } from '../../../host/confined-path.ts';
import type { FileHashes } from '../../../host/file-hash.ts';
import { ancestorsOf, isWithin } from '../../../host/resolve-links.ts';
import { type InstalledRelease, inventoryPath, rootOf } from '../../tree/inventory.ts';
import { ownFiles } from '../../tree/own-files.ts';
import type { StagedTree } from '../../tree/staged-release.ts';
import {
  contentOf,
  entryOnDisk,
  isCode,
  isKeyFile,
  isLibrary,
  isListed,
  lstatIfThere,
  type TreeEntry,
} from '../../tree/tree-entry.ts';

/** One path of a directory that is about to be replaced. */
export interface PathFacts {
  readonly onDisk: TreeEntry;
  /** As the installed release shipped it, and as the new one does. */
  readonly shipped: TreeEntry | undefined;
  readonly incoming: TreeEntry | undefined;
  /** There is no inventory, because the directory was installed without the agent. */
  readonly isUnknown: boolean;
  /** `keep_files` covers it. */
  readonly isProtected: boolean;
  /** The incoming files are a backup's. */
  readonly isRollback?: boolean;
}

/**
 * - `replace`: it is the old release's.
 * - `preserve`: it is replaced, but may be the operator's work, so its copy is never deleted.
 * - `keep`: it is the operator's, and stays instead of the new release's version.
 * - `conflict`: both the operator and the new release have changed it.
 */
export type Fate = 'replace' | 'preserve' | 'keep' | 'conflict';

/** Decides about a file or symlink, much as dpkg does about a configuration file. */
export function fateOf(facts: PathFacts): Fate {
  const { onDisk, shipped, incoming, isUnknown } = facts;
  const content = contentOf(onDisk);
  if (alwaysStays(facts)) return 'keep';
  if (content === contentOf(incoming) || content === contentOf(shipped)) return 'replace';
  if (incoming !== undefined && isCode(incoming)) return 'preserve';
  if (isKeyFile(onDisk.path) || isDatabase(onDisk.path)) return 'keep';
  if (incoming === undefined && shipped !== undefined && isCode(shipped)) return 'preserve';
  if (isUnknown) return onDisk.type === 'link' && incoming?.type === 'file' ? 'keep' : 'preserve';
  return incoming === undefined || contentOf(incoming) === contentOf(shipped) ? 'keep' : 'conflict';
}

/** This holds even for a file that equals the release's sample, because the node may write to it until it stops. */
function alwaysStays({ onDisk, shipped, incoming, isProtected, isRollback }: PathFacts): boolean {
  if (!isProtected && !(isKeyFile(onDisk.path) && isClientKeyName(onDisk.path))) return false;
  const isShippedCode = shipped !== undefined && isCode(shipped) && contentOf(shipped) === contentOf(onDisk);
  if (incoming === undefined) return !(isShippedCode && isLibrary(onDisk.path));
  // Release 0.2.0 installed executable samples over such files. Its backup has the operator's.
  const bringsBack = isRollback === true && isShippedCode && contentOf(incoming) !== contentOf(onDisk);
  return !isCode(incoming) && !bringsBack;
}

export interface DirectorySurvey {
  /** The old release's files and directories. */
  readonly old: readonly TreeEntry[];
  readonly fates: ReadonlyMap<string, Fate>;
  /** The operator's paths that are a file where the new release has a directory, or the reverse. */
  readonly inTheWay: readonly string[];
}

/** The installed release's entries by their paths below `root`; null if it has no inventory of a directory. */
export function shippedIn(root: string, installed: InstalledRelease | null): Map<string, TreeEntry> | null {
  if (installed?.inventory?.layout !== 'directory') return null;
  const from = relative(root, rootOf(installed.binary, installed.inventory));
  const entries = installed.inventory.entries.map((entry) => ({ ...entry, path: join(from, entry.path) }));
  return new Map(
    entries.filter(({ path }) => !isWithin('..', path) && path !== '.').map((entry) => [entry.path, entry]),
  );
}

/** Tells the old release's files from the operator's. Those that neither release has are the operator's. */
export async function surveyDirectory(
  root: string,
  installed: InstalledRelease | null,
  next: Pick<StagedTree, 'binary' | 'entries' | 'rollback'>,
  { keepFiles, hashes }: { readonly keepFiles: readonly string[]; readonly hashes: FileHashes },
): Promise<DirectorySurvey> {
  const shipped = shippedIn(root, installed);
  const incoming = new Map(next.entries.map((entry) => [entry.path, entry]));
  const inventory = inventoryPath(next.binary);
  const paths = new Set([inventory, ...incoming.keys(), ...(shipped?.keys() ?? oldLibraries(root, next.entries))]);
  const survey = { old: [] as TreeEntry[], fates: new Map<string, Fate>(), inTheWay: [] as string[] };
  for (const path of paths) {
    if (ancestorsOf(path).some((above) => !lstatIfThere(join(root, above))?.isDirectory())) continue;
    const onDisk = await entryOnDisk(root, path, hashes);
    if (onDisk === null) continue;
    const facts = { onDisk, shipped: shipped?.get(path), incoming: incoming.get(path), isUnknown: shipped === null };
    const changesType = facts.incoming && (facts.incoming.type === 'directory') !== (onDisk.type === 'directory');
    const holdsOwn = () =>
      onDisk.type === 'directory' && ownFiles(root, shipped?.keys() ?? []).some((own) => isWithin(path, own));
    if (
      changesType &&
      (contentOf(onDisk) !== contentOf(facts.shipped) ||
        holdsOwn() ||
        (onDisk.type !== 'directory' && isListed(path, keepFiles)))
    )
      survey.inTheWay.push(path);
    else if (onDisk.type === 'directory' || path === inventory) survey.old.push(onDisk);
    else {
      const isProtected = path !== next.binary && isListed(path, keepFiles);
      const fate =
        path === next.binary && facts.isUnknown
          ? 'preserve'
          : fateOf({ ...facts, isProtected, isRollback: next.rollback !== null });
      survey.fates.set(path, fate);
      if (fate !== 'keep') survey.old.push(onDisk);
    }
  }
  return survey;
}

const PLUGINS = /^(plugins?|ext(ensions?)?|addons?)$/i;

/**
 * Without an inventory, the libraries next to those of the new release are taken for the old release's, because a class
 * path with two versions of one library breaks. Among plugins, that holds only for another version of the same name.
 */
function oldLibraries(root: string, incoming: readonly TreeEntry[]): string[] {
  const libraries = incoming.map(({ path }) => path).filter(isLibrary);
  const unversioned = (path: string) => join(dirname(path), basename(path).replace(/[-_.]v?\d.*$/, ''));
  const names = new Set(libraries.map(unversioned));
  return [...new Set(libraries.map(dirname))]
    .filter((directory) => lstatIfThere(join(root, directory))?.isDirectory())
    .flatMap((directory) => readdirSync(join(root, directory)).map((name) => join(directory, name)))
    .filter((path) => isLibrary(path) && (!PLUGINS.test(basename(dirname(path))) || names.has(unversioned(path))));
}
