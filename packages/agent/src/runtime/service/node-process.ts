import { basename } from 'node:path';
import { followLinks } from '../../host/atomic-file.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import { ageMs, commandLineOf, executableOf, isSameProcess, type ProcessIdentity } from '../../host/process-table.ts';
import { isNamedAfter, type NodeFiles, writesIn } from './data-dir-fence.ts';

/** A process that exits sooner may be a query, such as `until node status; do sleep 1; done` before the start. */
const QUERY_MS = 1_000;

/** The processes of a service at one moment. */
export interface ServiceProcesses {
  readonly main: ProcessIdentity | null;
  readonly processes: readonly ProcessIdentity[];
  /** What is `/` for them; their executables are named from there. */
  readonly rootDirectory?: string;
}

/** The node among a service's processes. */
export interface NodeProcessStatus {
  /** Null while only a wrapper runs. */
  readonly process: ProcessIdentity | null;
  readonly checksum: string | null;
  /** The node has exited and its wrapper lives on. */
  readonly exited: boolean;
  /** How often a wrapper has started the node again. The service manager does not see these. */
  readonly respawns: number;
}

/** The node as it was last seen. */
interface Sighting {
  readonly process: ProcessIdentity;
  readonly main: ProcessIdentity;
  readonly commandLine: string;
}

/**
 * Finds the node's own process in a service whose main process may be a script or a supervisor, and follows it from
 * one call to the next. The count of respawns is kept in memory, so it starts at 0 when the agent restarts.
 */
export class NodeProcessTracker {
  readonly #files: NodeFiles;
  readonly #hashes: FileHashes;
  /** Checksums that the install path has had: a file with one of them is the node, whatever its name. */
  readonly #releases = new Set<string>();
  #last: Sighting | null = null;
  #respawns = 0;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(files: NodeFiles, hashes: FileHashes) {
    this.#files = files;
    this.#hashes = hashes;
  }

  /** Calls are serialized, because a heartbeat and an upgrade may call at once and each respawn must count once. */
  observe(service: ServiceProcesses, installedChecksum: string | null): Promise<NodeProcessStatus> {
    if (installedChecksum !== null) this.#releases.add(installedChecksum);
    const observed = this.#turn.then(() => this.#observe(service));
    this.#turn = observed.catch(() => undefined);
    return observed;
  }

  /** A deliberate start resets the count, as it does for the service manager's restarts. */
  reset(): void {
    this.#last = null;
    this.#respawns = 0;
  }

  async #observe(service: ServiceProcesses): Promise<NodeProcessStatus> {
    const { main } = service;
    const process = await this.#find(service);
    const checksum = process && (await this.#hashes.of(`/proc/${process.pid}/exe`));
    const last = main && this.#last && isSameProcess(main, this.#last.main) ? this.#last : null;
    const commandLine = process && commandLineOf(process.pid);
    if (process === null || checksum === null || commandLine === null) {
      return { process: null, checksum: null, exited: last !== null, respawns: this.#respawns };
    }
    // Another command line is another step of the script, such as `node migrate` before `node start`.
    const isRespawn = last?.commandLine === commandLine && process.startedAt > last.process.startedAt;
    if (isRespawn) this.#respawns += 1;
    if (isRespawn || (await ageMs(process)) >= QUERY_MS) this.#last = main && { process, main, commandLine };
    return { process, checksum, exited: false, respawns: this.#respawns };
  }

  /** The oldest match is the node; younger ones are its workers, or queries by the same binary. */
  async #find({ main, processes, rootDirectory = '' }: ServiceProcesses): Promise<ProcessIdentity | null> {
    const target = await followLinks(this.#files.installPath);
    const oldestFirst = processes.toSorted((a, b) => a.startedAt - b.startedAt || a.pid - b.pid);
    const running = await Promise.all(
      oldestFirst.map(async ({ pid, startedAt }) => ({ process: { pid, startedAt }, path: await executableOf(pid) })),
    );
    const installed = running.find(({ path }) => path !== null && [path, `${rootDirectory}${path}`].includes(target));
    if (installed !== undefined) return installed.process;
    const names = [basename(this.#files.installPath), basename(target)];
    for (const { process, path } of running) {
      if (path !== null && (await this.#isCopy(process.pid, basename(path), names, process.pid === main?.pid)))
        return process;
    }
    return null;
  }

  /** Whether a process runs the node from a file other than the install path. A similar name may be just a wrapper. */
  async #isCopy(pid: number, name: string, names: readonly string[], isMain: boolean): Promise<boolean> {
    // The first argument keeps the name that it was started by, also after `mv node node.old`.
    const [startedAs = ''] = commandLineOf(pid)?.split('\0') ?? [];
    if (names.includes(name) || names.includes(basename(startedAs))) return true;
    const similarName = names.some((program) => isNamedAfter(name, program));
    const isRelease = this.#releases.has((await this.#hashes.of(`/proc/${pid}/exe`)) ?? '');
    if (isRelease && (isMain || similarName)) return true;
    return (isRelease || similarName) && writesIn(pid, `${await followLinks(this.#files.dataDir)}/`);
  }
}
