import { constants } from 'node:fs';
import { copyFile, mkdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from '../../../errors/agent-error.ts';
import { requireFreeSpace } from '../../../host/free-space.ts';

/** Long enough for a rolling upgrade to reach a host's other nodes. */
const KEPT_MS = 6 * 3_600_000;
/** A copy is kept only if it takes a small part of the free space, which the nodes and their rollbacks need more. */
const FREE_SPACE_FACTOR = 10;

/**
 * Lets the nodes of one host share a download. It holds copies by checksum, for some hours or until the agent restarts.
 * Nothing depends on it: a copy is verified like a download, and one that is missing or damaged is downloaded.
 */
export class DownloadCache {
  readonly #directory: string;
  readonly #turns = new Map<string, Promise<unknown>>();

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** Removes what an earlier process kept. */
  static async open(stateDir: string): Promise<DownloadCache> {
    const directory = join(stateDir, 'download-cache');
    await rm(directory, { recursive: true, force: true }).catch(ignoreDiskError);
    return new DownloadCache(directory);
  }

  /** Runs `work` after the downloads of the same file that came earlier, or as soon as the signal aborts. */
  inTurn<T>(checksum: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const earlier = this.#turns.get(checksum);
    const turn = new Promise<unknown>((resolve) => {
      void Promise.resolve(earlier).then(resolve, resolve);
      signal.addEventListener('abort', resolve, { once: true });
    }).then(work);
    this.#turns.set(checksum, turn);
    return turn.finally(() => this.#turns.get(checksum) === turn && this.#turns.delete(checksum));
  }

  /** Where the copy is, if there is one. */
  pathOf(checksum: string): string {
    return join(this.#directory, encodeURIComponent(checksum));
  }

  /** Copies a verified download, if the disk allows. */
  async keep(checksum: string, path: string): Promise<void> {
    const copy = this.pathOf(checksum);
    const remove = (): Promise<void> => rm(copy, { force: true }).catch(ignoreDiskError);
    try {
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await requireFreeSpace(this.#directory, FREE_SPACE_FACTOR * (await stat(path)).size, 1);
      await copyFile(path, copy, constants.COPYFILE_FICLONE);
      setTimeout(remove, KEPT_MS).unref();
    } catch {
      await remove();
    }
  }
}

function ignoreDiskError(error: unknown): void {
  if (errnoOf(error) === null) throw error;
}
