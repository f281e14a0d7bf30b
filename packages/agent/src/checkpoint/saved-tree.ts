import { constants, linkSync, unlinkSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { nullOn, orNullOn } from '../errors/agent-error.ts';
import { syncFolder } from '../host/atomic-file.ts';
import { withFile } from '../host/read-if-there.ts';
import { mountPoints } from '../host/replaceable.ts';
import { callProgram } from '../host/run-command.ts';
import { noteProgress } from '../host/work-progress.ts';
import { inDirectories, lstatIfThere, mirrorDirectory, removeTree, runTool } from './pinned-directory.ts';
import { type DataDirectory, type DataFile, forEachFile, type Listing, type Volume } from './survey.ts';

/** A file that changed within this time is probably still being written, so it is copied after the stop. */
const QUIET_MS = 60_000;
/** From this many files in a directory, starting `find` costs less than it saves. */
const MANY_FILES = 1_000;
const DIRECTORIES_AT_ONCE = 8;
const FILES_PER_COPY = 1_000;
/** For more files than this, flushing the whole file system is faster than flushing each. */
const MOST_SINGLE_FLUSHES = 200;
/** A larger file is flushed by `sync`, because a process shows its progress and can be abandoned. */
const LARGE_BYTES = 64 * 2 ** 20;

/** Where a volume keeps an attempt's data: `saved` is the checkpoint, and `replaced` what a restore moved aside. */
export function storeOf(root: string, attemptId: string, slot: 'saved' | 'replaced' | '' = ''): string {
  const inside = join(root, '.upgrade-checkpoint', attemptId);
  if (basename(root) !== 'data' || lstatIfThere(inside)) return join(inside, slot);
  const beside = join(dirname(root), '.upgrade-checkpoint-data', attemptId);
  return join(lstatIfThere(beside) || canEscapeCosmovisor(root) ? beside : inside, slot);
}

/** Cosmovisor copies all of `DAEMON_HOME/data` at a fork. Links and renames reach the home only within one mount. */
function canEscapeCosmovisor(data: string): boolean {
  const home = dirname(data);
  if (!lstatIfThere(join(home, 'cosmovisor'))) return false;
  return lstatIfThere(home)?.dev === lstatIfThere(data)?.dev && !mountPoints().has(data);
}

/** Whether a copy that is made while the node runs is likely to be current at the stop. */
export function isQuiet({ isSealed, mtimeMs }: DataFile): boolean {
  return isSealed || mtimeMs < Date.now() - QUIET_MS;
}

/** The saved files of one volume. It remembers what it holds, so that the update after the stop does only the rest. */
export class SavedTree {
  readonly #root: string;
  readonly #target: string;
  readonly #clones: boolean;
  /** By directory and name: the original as it was when it was saved. */
  readonly #held = new Map<string, Map<string, DataFile>>();

  constructor(root: string, attemptId: string, clones: boolean) {
    this.#root = root;
    this.#target = storeOf(root, attemptId, 'saved');
    this.#clones = clones;
  }

  /**
   * Reads the large directories, by absolute path. A name that still has the inode of its hard link needs no `stat`.
   * Directories store that number, but Node does not return it.
   */
  async listings(signal: AbortSignal): Promise<[string, Listing][]> {
    const large = this.#clones ? [] : [...this.#held].filter(([, held]) => held.size >= MANY_FILES);
    if (large.length === 0) return [];
    const paths = large.map(([path]) => join(this.#root, path));
    const args = [...paths, '-maxdepth', '1', '-printf', '%d/%i/%f/'];
    const found = await callProgram('find', args, signal).catch(() => null);
    if (found?.code !== 0) return []; // the survey reads them itself
    const fields = found.stdout.split('/');
    let at = 0;
    return large.map(([path, held]) => {
      const listing = { tables: [] as DataFile[], names: [] as string[] };
      // Each directory comes first, at depth 0.
      for (at += 3; fields[at] === '1'; at += 3) {
        const name = fields[at + 2] ?? '';
        const file = held.get(name);
        if (file?.isSealed && file.ino === Number(fields[at + 1])) listing.tables.push(file);
        else listing.names.push(name);
      }
      return [join(this.#root, path), listing];
    });
  }

  /** Makes the tree equal to the survey, durably. While the node runs, busy files are left out. */
  async update({ directories }: Volume, isStopped: boolean, signal: AbortSignal): Promise<void> {
    const [top] = directories;
    if (top === undefined) return;
    const written: string[] = [];
    if (this.#held.size === 0) {
      const store = dirname(this.#target);
      for (const path of [dirname(store), store]) await mirrorDirectory(path, top.stats);
      await removeTree(this.#target); // left by an agent that was killed
      for (const path of [dirname(dirname(store)), dirname(store), store]) await syncFolder(path);
    }
    const paths = new Set(directories.map(({ path }) => path));
    for (const path of [...this.#held.keys()].filter((held) => !paths.has(held))) {
      await removeTree(join(this.#target, path));
      this.#held.delete(path);
    }
    for (const { path, stats } of directories) {
      const wasFile = this.#held.get(dirname(path).replace(/^\.$/, ''))?.delete(basename(path));
      if (wasFile) await removeTree(join(this.#target, path));
      await mirrorDirectory(join(this.#target, path), stats);
    }
    for (let at = 0; at < directories.length; at += DIRECTORIES_AT_ONCE) {
      const updates = directories.slice(at, at + DIRECTORIES_AT_ONCE).map(async (directory) => {
        const to = join(this.#target, directory.path);
        for (const { name } of await this.#updateDirectory(directory, isStopped, signal)) written.push(join(to, name));
        written.push(to);
      });
      await Promise.allSettled(updates); // nothing may still be copying when a failure is cleaned up
      await Promise.all(updates);
    }
    if (written.length > MOST_SINGLE_FLUSHES) await runTool('sync', ['-f', this.#target], this.#target, signal);
    else await Promise.all(written.map((path) => flush(path, signal)));
  }

  /** @returns the files that it saved */
  async #updateDirectory({ path, files }: DataDirectory, isStopped: boolean, signal: AbortSignal): Promise<DataFile[]> {
    const stale = this.#held.get(path) ?? new Map<string, DataFile>();
    const held = new Map<string, DataFile>();
    this.#held.set(path, held);
    const missing = files.filter((file) => !(this.#isCurrent(stale.get(file.name), file) && stale.delete(file.name)));
    const due = isStopped ? missing : missing.filter(isQuiet);
    const live = join(this.#root, path);
    if (!isStopped && !lstatIfThere(live)) return [];
    return inDirectories(live, join(this.#target, path), async (from, to) => {
      await forEachFile([...stale.keys()], (name) => unlinkSync(`${to}/${name}`), signal);
      const compacted = isStopped ? [] : ['ENOENT']; // since the survey
      const link = ({ name }: DataFile): unknown =>
        orNullOn(compacted, () => linkSync(`${from}/${name}`, `${to}/${name}`));
      await forEachFile(
        due.filter((file) => this.#isLinked(file)),
        link,
        signal,
      );
      const copied = due.filter((file) => !this.#isLinked(file));
      // Writes through a memory map change a file's times only once its pages are clean.
      if (!isStopped)
        await forEachFile(copied, ({ isSealed, name }) => isSealed || flush(`${from}/${name}`, signal), signal);
      await this.#copy(
        copied.map(({ name }) => `${from}/${name}`),
        { to, live, isStopped },
        signal,
      );
      if (!isStopped) await forEachFile(due, (file) => this.#remember(held, file, `${to}/${file.name}`), signal);
      return due;
    });
  }

  #remember(held: Map<string, DataFile>, file: DataFile, savedPath: string): void {
    const saved = lstatIfThere(savedPath);
    if (saved === undefined) return;
    // Size and time are the copy's, so that an incomplete one is never taken for current.
    held.set(file.name, {
      ...file,
      size: saved.size,
      mtimeMs: saved.mtimeMs,
      ...(this.#isLinked(file) && { ino: saved.ino }),
    });
  }

  /** GNU `cp` keeps holes, ACLs and extended attributes, and can be interrupted. Node's copy does none of that. */
  async #copy(
    sources: readonly string[],
    { to, live, isStopped }: { readonly to: string; readonly live: string; readonly isStopped: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    // Before the stop, a refused clone leads to a new plan. After it, a copy is the only way left.
    const options = [
      '-P',
      '--preserve=all',
      '--remove-destination',
      `--reflink=${this.#clones && !isStopped ? 'always' : 'auto'}`,
    ];
    for (let at = 0; at < sources.length; at += FILES_PER_COPY) {
      const batch = sources.slice(at, at + FILES_PER_COPY);
      await runTool('cp', [...options, '-t', `${to}/`, ...batch], live, signal).catch((error: unknown) => {
        if (isStopped || signal.aborted || batch.every((source) => lstatIfThere(source))) throw error;
      });
    }
  }

  #isLinked({ isSealed }: DataFile): boolean {
    return isSealed && !this.#clones;
  }

  #isCurrent(held: DataFile | undefined, file: DataFile): boolean {
    if (held?.ino !== file.ino || held.isSealed !== file.isSealed) return false;
    return (
      this.#isLinked(file) ||
      (held.size === file.size && held.mtimeMs === file.mtimeMs && held.ctimeMs === file.ctimeMs)
    );
  }
}

/** A symlink is flushed with its directory, and a file that has vanished needs nothing. */
async function flush(path: string, signal: AbortSignal): Promise<void> {
  const opening = open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  await withFile(opening, async (file) => {
    if ((await file.stat()).size < LARGE_BYTES) return file.sync();
    await runTool('sync', ['--', path], path, signal).catch((error: unknown) => {
      if (signal.aborted || lstatIfThere(path)) throw error;
    });
  }).catch(nullOn('ELOOP', 'ENOENT'));
  noteProgress();
}
