import { constants, linkSync, unlinkSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';
import { syncFolder } from '../host/atomic-file.ts';
import { inDirectories, lstatIfThere, mirrorDirectory, removeTree, runTool } from './pinned-directory.ts';
import { type DataDirectory, type DataFile, forEachFile, type Volume } from './survey.ts';

/** A file that changed within this time is probably still being written, so it is copied after the stop. */
const QUIET_MS = 60_000;
const FILES_PER_COPY = 1_000;
/** For more files than this, flushing the whole file system is faster than flushing each. */
const MOST_SINGLE_FLUSHES = 200;

/** Where a volume keeps an attempt's data: `saved` is the checkpoint, and `replaced` what a restore moved aside. */
export function storeOf(root: string, attemptId: string, slot: 'saved' | 'replaced' | '' = ''): string {
  return join(root, '.upgrade-checkpoint', attemptId, slot);
}

/** Whether a copy that is made while the node runs is likely to be current at the stop. */
export function isQuiet({ isTable, mtimeMs }: DataFile): boolean {
  return isTable || mtimeMs < Date.now() - QUIET_MS;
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

  /** Makes the tree equal to the survey, durably. While the node runs, busy files are left out. */
  async update({ directories }: Volume, isStopped: boolean, signal: AbortSignal): Promise<void> {
    const [top] = directories;
    if (top === undefined) return;
    const written: string[] = [];
    if (this.#held.size === 0) {
      const store = dirname(this.#target);
      for (const path of [dirname(store), store]) await mirrorDirectory(path, top.stats);
      await removeTree(this.#target); // left by an agent that was killed
      for (const path of [this.#root, dirname(store), store]) await syncFolder(path);
    }
    const paths = new Set(directories.map(({ path }) => path));
    for (const path of [...this.#held.keys()].filter((held) => !paths.has(held))) {
      await removeTree(join(this.#target, path));
      this.#held.delete(path);
    }
    for (const directory of directories) {
      const to = join(this.#target, directory.path);
      await mirrorDirectory(to, directory.stats);
      written.push(to);
      for (const { name } of await this.#updateDirectory(directory, isStopped, signal)) written.push(join(to, name));
    }
    if (written.length > MOST_SINGLE_FLUSHES) await runTool('sync', ['-f', this.#target], this.#target, signal);
    else await Promise.all(written.map(flush));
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
      const link = ({ name }: DataFile): void => {
        try {
          linkSync(`${from}/${name}`, `${to}/${name}`);
        } catch (error) {
          if (isStopped || errnoOf(error) !== 'ENOENT') throw error; // compacted since the survey
        }
      };
      await forEachFile(
        due.filter((file) => this.#isLinked(file)),
        link,
        signal,
      );
      const copied = due.filter((file) => !this.#isLinked(file));
      // Writes through a memory map change a file's times only once its pages are clean.
      if (!isStopped) await forEachFile(copied, ({ isTable, name }) => isTable || flush(`${from}/${name}`), signal);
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

  #isLinked({ isTable }: DataFile): boolean {
    return isTable && !this.#clones;
  }

  #isCurrent(held: DataFile | undefined, file: DataFile): boolean {
    if (held?.ino !== file.ino || held.isTable !== file.isTable) return false;
    return (
      this.#isLinked(file) ||
      (held.size === file.size && held.mtimeMs === file.mtimeMs && held.ctimeMs === file.ctimeMs)
    );
  }
}

/** A symlink is flushed with its directory, and a file that has vanished needs nothing. */
async function flush(path: string): Promise<void> {
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    await file.sync().finally(() => file.close());
  } catch (error) {
    if (errnoOf(error) !== 'ELOOP' && errnoOf(error) !== 'ENOENT') throw error;
  }
}
