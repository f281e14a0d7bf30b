import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import {
  ageMs,
  commandLineOf,
  descendsFrom,
  GONE_OR_FOREIGN,
  type ProcessIdentity,
  stillAlive,
} from '../../host/process-table.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import type { RuntimeStatus } from '../contract/runtime-adapter.ts';
import { filesWrittenIn, instancesOutside, type NodeFiles } from './data-dir-fence.ts';

/** A search reads the host's whole process table, so it is this rare. A process that exits sooner is not reported. */
const LASTING_MS = 20_000;
/** A beacon node and its validator client may log to one directory. */
const LOG_FILE = /\.(log|out|err)\b[^/]*$|\/logs?\/[^/]+$/;

type Unit = Pick<RuntimeStatus, 'mainPid' | 'nodeProcess'>;

/**
 * Finds the processes that run a node a second time. They page somebody, so this takes more evidence than the fence
 * needs to refuse a start: the process lasts, has the node's subcommand, and writes in a directory in which the node does.
 */
export class SecondInstances {
  readonly #files: NodeFiles;
  readonly #lastingMs: number;
  #found: ProcessIdentity[] = [];
  #searchAt = 0;

  constructor(files: NodeFiles, lastingMs = LASTING_MS) {
    this.#files = files;
    this.#lastingMs = lastingMs;
  }

  /** @param units all that run the node's release. @returns names such as `pid 4711` */
  async beside(units: readonly Unit[]): Promise<string[]> {
    const nodes = units.flatMap(({ nodeProcess }) => nodeProcess ?? []).filter(({ pid }) => pid !== process.pid);
    if (nodes.length === 0) return [];
    if (performance.now() >= this.#searchAt) {
      this.#searchAt = performance.now() + this.#lastingMs;
      // A search that fails does not show that a second instance has ended.
      this.#found = await this.#search(units, nodes).catch(() => this.#found);
    }
    return (await stillAlive(this.#found)).map(({ pid }) => `pid ${pid}`);
  }

  async #search(units: readonly Unit[], nodes: readonly ProcessIdentity[]): Promise<ProcessIdentity[]> {
    const own = units.flatMap(({ mainPid, nodeProcess }) => [mainPid, nodeProcess?.pid]);
    const found: ProcessIdentity[] = [];
    for (const other of await instancesOutside(this.#files, nodes)) {
      if ((await ageMs(other)) < this.#lastingMs || (await descendsFrom(other.pid, own))) continue;
      const repeats = await Promise.all(nodes.map(({ pid }) => this.#repeats(other.pid, pid)));
      if (repeats.includes(true)) found.push(other);
    }
    return found;
  }

  async #repeats(other: number, node: number): Promise<boolean> {
    const [, first = ''] = commandLineOf(other)?.split('\0') ?? [];
    if (/^[a-z][\w-]*$/.test(first) && !commandLineOf(node)?.split('\0').includes(first)) return false;
    const [theirs, ours] = await Promise.all([this.#directoriesOf(other), this.#directoriesOf(node)]);
    return theirs.some((directory) => ours.includes(directory));
  }

  /** By device and inode, because a container may have other data at the same path. */
  async #directoriesOf(pid: number): Promise<string[]> {
    const files = await filesWrittenIn(pid, `${resolveLinks(this.#files.dataDir)}/`);
    const paths = new Set(files.filter((file) => !LOG_FILE.test(file)).map(dirname));
    const found = await Promise.all(
      [...paths].map((path) => stat(`/proc/${pid}/root${path}`).catch(nullOn(...GONE_OR_FOREIGN))),
    );
    return found.flatMap((one) => (one === null ? [] : `${one.dev}:${one.ino}`));
  }
}
