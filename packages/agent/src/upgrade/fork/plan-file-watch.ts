import { type FSWatcher, watch } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PLAN_DIRECTORIES, PLAN_FILE } from '../../runtime/service/plan-file.ts';

/** Ends the pause between two polls when a node writes its plan file. Where it cannot watch, the polls alone remain. */
export class PlanFileWatch {
  readonly #dataDir: string;
  #watchers: FSWatcher[] | null = null;
  #written = new AbortController();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** Sleeps, unless the file was written since the last call or is written meanwhile. Watches until `close`. */
  async pause(ms: number): Promise<void> {
    this.#watchers ??= PLAN_DIRECTORIES.flatMap((directory) => this.#watch(join(this.#dataDir, directory)));
    await sleep(ms, undefined, { signal: this.#written.signal }).catch(() => {
      this.#written = new AbortController();
    });
  }

  close(): void {
    for (const watcher of this.#watchers ?? []) watcher.close();
    this.#watchers = null;
  }

  #watch(directory: string): FSWatcher[] {
    try {
      const watcher = watch(directory, { persistent: false }, (_, name) => name === PLAN_FILE && this.#written.abort());
      return [watcher.on('error', () => watcher.close())];
    } catch {
      return []; // the directory does not exist, or the host has no watches left
    }
  }
}
