import { readdirSync } from 'node:fs';
import { lstat, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { explainingHostErrors, HostError } from '../../../host/host-error.ts';
import { requireReplaceable } from '../../../host/replaceable.ts';
import { ancestorsOf, isWithin } from '../../../host/resolve-links.ts';
import { makePrivately, ownersOf, takeOwnership } from '../../backup/private-copies.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { linkAsFound } from '../../release/release-switch.ts';
import { PLAN_FILE } from '../../service/plan-file.ts';
import { copyTree, firstDamaged, syncTree } from '../../tree/copy-tree.ts';
import { type InstalledRelease, identifyRelease, inventoryPath, rootOf } from '../../tree/inventory.ts';
import { ownFiles } from '../../tree/own-files.ts';
import { isNested, type StagedTree } from '../../tree/staged-release.ts';
import {
  contentOf,
  entryOnDisk,
  isCode,
  isProtected,
  lstatIfThere,
  someOf,
  type TreeEntry,
} from '../../tree/tree-entry.ts';
import { copiesOf, type TreeBackup, writeReleaseBackup } from '../release-backup.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { isReplaceable } from './destination.ts';
import { surveyDirectory } from './survey-directory.ts';

type Replaced = Pick<TreeBackup, 'entries' | 'outgoing' | 'kept' | 'isOriginal'>;

/**
 * Works out what a staged release replaces, and checks that it can. Changes nothing.
 * @throws RuntimeError `release_has_more` for an operator's file that would be lost, `other_file_system`; HostError
 */
export async function planSwitch(
  staging: string,
  staged: StagedTree,
  settings: ReleaseSettings,
  overwritesEdits: boolean,
): Promise<TreeBackup> {
  const { layout, binary, link } = staged;
  const root = link?.oldRoot ?? staged.root;
  const installed = await identifyRelease(settings.installPath, settings.hashes);
  const replaced =
    layout === 'directory'
      ? await replacedDirectory(root, staged, installed, settings, overwritesEdits)
      : await replacedFiles(root, staged, installed, settings);
  const incoming = new Set(staged.entries.flatMap(({ path }) => [...ancestorsOf(path), path]));
  const added = [...(isNested(staged) ? ['..'] : []), '', ...incoming]
    .map((path) => join(staged.root, path))
    .filter((path) => lstatIfThere(path) === null);
  const outgoing = link === null ? await replaceable(staging, staged, replaced) : [];
  if (link !== null) await requireReplaceable(link.path);
  await requireSameFileSystem(staging, staged);
  const data = staged.entries.filter(
    (entry) => entry.type !== 'directory' && !isCode(entry) && ![binary, inventoryPath(binary)].includes(entry.path),
  );
  return {
    format: 1,
    kind: 'tree',
    checksum: installed?.checksum ?? '',
    ...{ layout, root, binary, ...replaced, outgoing, added },
    samples: Object.fromEntries(data.map((entry) => [entry.path, contentOf(entry)])),
    link: link && {
      found: await linkAsFound(link.path),
      newRoot: staged.root,
      stays: [
        PLAN_FILE,
        ...[...incoming].filter((path) => !replaced.kept.includes(path)),
        ...ownFiles(staged.root, incoming).flatMap((path) => prepared(path, root, staged.root, settings)),
      ],
    },
  };
}

/** What the new directory has at `path` and keeps through the switch. A directory that both have is merged. */
function prepared(path: string, oldRoot: string, newRoot: string, settings: ReleaseSettings): string[] {
  if (lstatIfThere(join(oldRoot, path)) !== null && isProtected(path, settings.keepFiles)) return [];
  if (!lstatIfThere(join(newRoot, path))?.isDirectory()) return [path];
  const names = readdirSync(join(newRoot, path));
  return [path, ...names.flatMap((name) => prepared(join(path, name), oldRoot, newRoot, settings))];
}

/** Copies what the switch replaces to the backup, checks the copies, and writes the record last. */
export async function backUpTree(
  backup: TreeBackup,
  backupDir: string,
  { hashes }: ReleaseSettings,
  signal: AbortSignal,
): Promise<void> {
  const copies = copiesOf(backupDir);
  await explainingHostErrors(`back up ${backup.root} to ${backupDir}`, async () => {
    for (const path of [copies, ownersOf(copies)]) await rm(path, { recursive: true, force: true });
    await makePrivately(backupDir, copies, async (part) => {
      await copyTree(backup.root, part, backup.entries, signal);
      await takeOwnership(part, ownersOf(copies));
    });
    const damaged = await firstDamaged(copies, backup.entries, hashes, signal);
    if (damaged !== null) {
      throw new HostError(
        'backup_failed',
        `the original of ${damaged} changed while it was copied, or the disk is faulty`,
      );
    }
    await syncTree(copies, backup.entries);
    await writeReleaseBackup(backupDir, backup);
  });
}

async function replacedDirectory(
  root: string,
  staged: StagedTree,
  installed: InstalledRelease | null,
  { keepFiles = [], hashes }: ReleaseSettings,
  overwritesEdits: boolean,
): Promise<Replaced> {
  const { old, fates, inTheWay } = await surveyDirectory(root, installed, staged, { keepFiles, hashes });
  // A directory such as `logs` may be the operator's symlink, as long as the release needs nothing in it.
  const blocking = inTheWay.filter(
    (path) =>
      staged.link !== null || staged.entries.some((entry) => isWithin(path, entry.path) && entry.type !== 'directory'),
  );
  if (blocking.length > 0) {
    throw new RuntimeError(
      'release_has_more',
      `${someOf(blocking)} in ${root} is in the way of the new release, which has another type of file there: move it`,
    );
  }
  const withFate = (wanted: string) => [...fates].filter(([, fate]) => fate === wanted).map(([path]) => path);
  const conflicts = withFate('conflict');
  // A rollback must not be refused because of an edit.
  const keptEdits = staged.rollback === null ? [] : conflicts;
  if (conflicts.length > keptEdits.length && !overwritesEdits) {
    throw new RuntimeError(
      'release_has_more',
      `${someOf(conflicts)} in ${root} was changed on the host, and the new release has another version: add it to keep_files in agent.yaml to keep it, or set "drift: overwrite" in the manifest`,
    );
  }
  const entries = old.filter(({ path }) => !keptEdits.includes(path));
  return {
    entries,
    outgoing: [root, ...entries.map(({ path }) => join(root, path))],
    kept: [...withFate('keep'), ...keptEdits],
    isOriginal: withFate('preserve').length > 0 || conflicts.length > keptEdits.length,
  };
}

/** The backup also has the old release's other listed files, so that it can be restored after further upgrades. */
async function replacedFiles(
  root: string,
  { binary, entries: incoming, rollback }: StagedTree,
  installed: InstalledRelease | null,
  { hashes }: ReleaseSettings,
): Promise<Replaced> {
  const written = incoming.filter(({ type }) => type !== 'directory').map(({ path }) => join(root, path));
  const outgoing = [inventoryPath(join(root, binary)), ...written, ...(rollback?.removes ?? [])];
  const { inventory = null, binary: old = '' } = installed ?? {};
  const listed =
    inventory?.layout === 'files' ? inventory.entries.map(({ path }) => join(rootOf(old, inventory), path)) : [];
  const entries: TreeEntry[] = [];
  for (const path of new Set([...outgoing, ...listed])) {
    const entry = isWithin(root, path)
      ? await entryOnDisk(root, path.slice(root.length).replace(/^\//, ''), hashes)
      : null;
    if (entry !== null && entry.type !== 'directory') entries.push(entry);
  }
  return { entries, outgoing, kept: [], isOriginal: false };
}

/** Every outgoing file must be replaceable. A directory that is not, such as a mount point, just stays. */
async function replaceable(staging: string, { root }: StagedTree, { outgoing }: Replaced): Promise<string[]> {
  const found: string[] = [];
  for (const path of outgoing) {
    const stats = lstatIfThere(path);
    if (stats === null || (path === root && isWithin(root, staging))) continue;
    if (!stats.isDirectory()) await requireReplaceable(path);
    if (!stats.isDirectory() || (await isReplaceable(path))) found.push(path);
  }
  return found;
}

async function requireSameFileSystem(staging: string, { root, entries }: StagedTree): Promise<void> {
  const { dev } = await lstat(staging);
  const files = entries.filter(({ type }) => type !== 'directory');
  for (const directory of new Set(files.map(({ path }) => dirname(join(root, path))))) {
    const existing = [directory, ...ancestorsOf(directory)].find((path) => lstatIfThere(path) !== null) ?? '/';
    if ((await lstat(existing)).dev === dev) continue;
    throw new RuntimeError(
      'other_file_system',
      `${existing} is on another file system than ${dirname(staging)}: the files of a release must be on one, so that renames can switch them`,
    );
  }
}
