import { readlink, rm } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import type { ReserveBuilder } from '../../../host/disk-reserve.ts';
import { explainingHostErrors, isDiskFull } from '../../../host/host-error.ts';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { damagedBackup } from '../../backup/backup-manifest.ts';
import { type ArtifactHandle, type ReservedAttempt, RuntimeError } from '../../contract/runtime-adapter.ts';
import { findLayout, planRecordToCarry, writePlanRecord } from '../../cosmovisor/layout.ts';
import { pointLink, removeIfEmpty } from '../../release/release-switch.ts';
import { PLAN_FILE } from '../../service/plan-file.ts';
import { displace, shareLiveFiles, unshareLiveFiles } from '../../tree/live-files.ts';
import { moveOwnFiles, ownFiles } from '../../tree/own-files.ts';
import { prefixOf } from '../../tree/shared-directory.ts';
import {
  isSwitchStarted,
  placeStagedTree,
  removeStaging,
  type StagedTree,
  stagingDirectories,
  stagingPaths,
} from '../../tree/staged-release.ts';
import { switchTree } from '../../tree/switch-tree.ts';
import {
  contentOf,
  entryOnDisk,
  isCode,
  isKeyFile,
  isProtected,
  lstatIfThere,
  type TreeEntry,
} from '../../tree/tree-entry.ts';
import { readReleaseBackup, type TreeBackup } from '../release-backup.ts';
import type { ReleaseKind, ReleaseSettings, Trial } from '../release-kind.ts';
import { libraryDirsOf, requireStaged, verifyStaged } from '../trial-run.ts';
import { backUpTree, planSwitch } from './back-up-tree.ts';
import { reservedTree, reserveTree, stageBackup } from './stage-backup.ts';

/** A release of several files: a binary with listed files, or a whole directory. In place, or behind a symlink. */
export class FileTree implements ReleaseKind {
  readonly #settings: ReleaseSettings;

  constructor(settings: ReleaseSettings) {
    this.#settings = settings;
  }

  async verify(handle: ArtifactHandle, signal: AbortSignal): Promise<Trial> {
    const staged = requireStaged(handle, 'tree');
    // When a staging is renewed, the files may already be where Cosmovisor looks for them.
    const tree = isSwitchStarted(handle.location) ? staged.root : stagingPaths(handle.location).tree;
    // There the operator's files take the place of the samples, and are withdrawn with them.
    const isReleases = (entry: TreeEntry): boolean =>
      staged.link === null || isCode(entry) || !isProtected(entry.path, this.#settings.keepFiles);
    await verifyStaged(tree, { ...staged, entries: staged.entries.filter(isReleases) }, this.#settings.hashes, signal);
    // At staging, this is what refuses an upgrade that would lose an edit.
    await planSwitch(handle.location, staged, this.#settings, handle.artifact.overwritesEdits ?? false);
    const binary = join(tree, staged.binary);
    const roots = { installed: staged.link?.oldRoot ?? staged.root, trial: tree };
    const own = libraryDirsOf(tree, staged.entries);
    if (staged.layout === 'directory') {
      // It may bundle libraries for other platforms or for a JVM, which the loader must not find.
      const usual = [dirname(binary), join(prefixOf(binary), 'lib')];
      return { binary, tree, libraryDirs: own.filter((directory) => usual.includes(directory)), roots };
    }
    if (staged.link !== null) return { binary, tree, libraryDirs: own, roots };
    return {
      binary,
      tree,
      libraryDirs: own,
      roots: null,
      unchangedDirs: [dirname(staged.replaces), join(prefixOf(staged.replaces), 'lib')],
    };
  }

  async backUp(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void> {
    const overwritesEdits = handle.artifact.overwritesEdits ?? false;
    const backup = await planSwitch(handle.location, requireStaged(handle, 'tree'), this.#settings, overwritesEdits);
    await backUpTree(backup, backupDir, this.#settings, signal);
  }

  async wasEditedSince({ root, entries }: TreeBackup): Promise<boolean> {
    for (const entry of entries) {
      if (contentOf(await entryOnDisk(root, entry.path, this.#settings.hashes)) !== contentOf(entry)) return true;
    }
    return false;
  }

  async reserve(reserve: ReserveBuilder, { backupDir }: ReservedAttempt): Promise<void> {
    await reserveTree(reserve, await requireTreeBackup(backupDir));
  }

  async install(handle: ArtifactHandle, backupDir: string): Promise<void> {
    const staged = requireStaged(handle, 'tree');
    const backup = await requireTreeBackup(backupDir);
    await explainingHostErrors(`install ${join(staged.root, staged.binary)}`, async () => {
      if (staged.link === null || backup.link === null) return switchInPlace(handle.location, staged, backup.outgoing);
      const { root, link } = staged;
      await placeStagedTree(handle.location, staged);
      const move = { from: link.oldRoot, to: root, keepFiles: this.#settings.keepFiles };
      if (staged.layout === 'directory') {
        const own = ownFiles(link.oldRoot, [PLAN_FILE, ...backup.entries.map(({ path }) => path)]);
        await moveOwnFiles(link.oldRoot, root, own, async (path) => {
          const found = contentOf(await entryOnDisk(root, path, this.#settings.hashes));
          const isSample = isProtected(path, move.keepFiles)
            ? found === backup.samples?.[path]
            : backup.kept.includes(path);
          await (isSample ? rm(join(root, path)) : displace(move, path));
        });
      } else await shareLiveFiles(move, staged.rollback !== null);
      const layout = await findLayout(this.#settings.installPath);
      const plan = layout && (await planRecordToCarry(layout, link.oldRoot, root));
      if (plan !== null) await writePlanRecord(root, plan);
      await pointLink({ ...backup.link.found, text: link.text, mtimeMs: Date.now() });
    });
  }

  async restore(backupDir: string, signal: AbortSignal): Promise<void> {
    const backup = await withoutLiveFiles(await requireTreeBackup(backupDir), this.#settings);
    const { root, binary, link, added } = backup;
    const { installPath } = this.#settings;
    await explainingHostErrors(`restore ${join(root, binary)}`, async () => {
      await this.#removeStaging(backup); // first, to make room for the copies
      if (!(await this.#isAsBefore(backup))) await this.#putBack(backupDir, backup, signal);
      if (link !== null) await leaveNewDirectory(backup, link, this.#settings);
      await removeAdded(added);
    });
    if (resolveLinks(installPath) === join(root, binary) && (await this.#isAsBefore(backup))) return;
    throw new RuntimeError(
      'restore_failed',
      `${join(root, binary)} was restored but reads back differently: check the disk`,
    );
  }

  async #putBack(backupDir: string, backup: TreeBackup, signal: AbortSignal): Promise<void> {
    const { root, binary, link, added, outgoing } = backup;
    try {
      const { staging, staged } = await stageBackup(
        backupDir,
        backup,
        { root, binary, link: null },
        this.#settings,
        signal,
      );
      if (link === null) await switchInPlace(staging, staged, [...outgoing, ...added]);
      else await placeStagedTree(staging, staged);
      await removeStaging(staging);
    } catch (error) {
      const reserved = isDiskFull(error) ? await reservedTree(backup, this.#settings.hashes, signal) : null;
      if (reserved === null) throw error;
      await this.#removeStaging(backup);
      await switchInPlace(reserved, backup, [...outgoing, ...added], true);
    }
  }

  async #removeStaging({ link }: TreeBackup): Promise<void> {
    for (const staging of stagingDirectories(this.#settings, link ? dirname(link.newRoot) : undefined))
      await removeStaging(staging);
  }

  /** An old directory behind a symlink was not touched, so its data files may have changed for good reasons. */
  async #isAsBefore({ root, entries, link, added }: TreeBackup): Promise<boolean> {
    for (const entry of entries) {
      const found = contentOf(await entryOnDisk(root, entry.path, this.#settings.hashes));
      if (
        found === null ||
        (found !== contentOf(entry) &&
          (link === null || (isCode(entry) && !isProtected(entry.path, this.#settings.keepFiles))))
      )
        return false;
    }
    return link !== null || added.every((path) => lstatIfThere(path)?.isDirectory() ?? true);
  }
}

/** Takes out of an undo what has been written since the upgrade: protected files, and those that the old release lacks. */
async function withoutLiveFiles(backup: TreeBackup, { keepFiles, hashes }: ReleaseSettings): Promise<TreeBackup> {
  const { root, link, entries, added, outgoing, samples } = backup;
  if (backup.layout === 'files' && link === null) return backup;
  const current = link?.newRoot ?? root;
  const old = new Map(entries.map((entry) => [entry.path, contentOf(entry)]));
  const paths = samples
    ? Object.keys(samples)
    : [...old.keys(), ...added.map((path) => relative(current, path))].filter(isKeyFile);
  const live = new Set<string>();
  for (const path of paths) {
    if (!isProtected(path, keepFiles) && (old.has(path) || backup.layout === 'files')) continue;
    const now = contentOf(await entryOnDisk(current, path, hashes));
    if (![null, 'directory', samples?.[path], old.get(path)].includes(now)) live.add(join(current, path));
  }
  const isUndone = (path: string): boolean => !live.has(resolve(current, path));
  return {
    ...backup,
    entries: entries.filter(({ path }) => isUndone(path)),
    outgoing: outgoing.filter(isUndone),
    added: added.filter(isUndone),
    link: link && { ...link, stays: link.stays.filter(isUndone) },
  };
}

function switchInPlace(
  staging: string,
  { root: to, binary, entries }: Pick<StagedTree, 'root' | 'binary' | 'entries'>,
  outgoing: readonly string[],
  isNew = false,
): Promise<void> {
  const { tree: from, trash } = stagingPaths(staging);
  const incoming = new Set(entries.map(({ path }) => `${to === '/' ? '' : to}/${path}`));
  return switchTree({ from, to, trash, binary: join(to, binary), incoming, outgoing: new Set(outgoing), isNew });
}

async function leaveNewDirectory(
  { root, layout, added }: TreeBackup,
  link: NonNullable<TreeBackup['link']>,
  { keepFiles }: ReleaseSettings,
): Promise<void> {
  const { newRoot, stays, found } = link;
  const move = { from: newRoot, to: root, keepFiles };
  // Until the symlink has moved, what is left in the old directory is live.
  const wasLive = (await readlink(found.path).catch(() => null)) !== found.text;
  if (layout === 'directory') {
    await moveOwnFiles(newRoot, root, ownFiles(newRoot, stays), wasLive ? (path) => displace(move, path) : undefined);
  } else if (wasLive) await shareLiveFiles(move, true);
  if (wasLive) await pointLink(found);
  if (layout === 'files' && added.includes(newRoot)) await unshareLiveFiles(move);
  if (added.includes(newRoot)) await rm(join(newRoot, PLAN_FILE), { force: true });
}

/** A directory that something else has been put into stays. */
async function removeAdded(added: readonly string[]): Promise<void> {
  for (const path of added.toSorted((a, b) => b.length - a.length)) {
    const stats = lstatIfThere(path);
    if (stats?.isDirectory()) await removeIfEmpty(path);
    else if (stats !== null) await rm(path);
  }
}

async function requireTreeBackup(backupDir: string): Promise<TreeBackup> {
  const backup = await readReleaseBackup(backupDir);
  if (backup?.kind !== 'tree') throw damagedBackup(backupDir);
  return backup;
}
