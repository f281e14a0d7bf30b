import { basename } from 'node:path';
import type { FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { ageMs, commandLineOf, executableOf, isSameProcess, type ProcessIdentity } from '../../host/process-table.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { oneAtATime } from '../../host/timers.ts';
import { claimedRelease, type InstalledRelease } from '../tree/inventory.ts';
import { isNamedAfter, type NodeFiles, writesIn } from './data-dir-fence.ts';
import { findScriptProcess, releaseOfProgram, releaseOfScript, type ScriptProcess } from './running-release.ts';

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
  /** Only the start script ran, and no interpreter or program of the release. */
  readonly isScriptOnly: boolean;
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
  /** A process goes on running its release whatever happens on the disk, so it is examined only until that is known. */
  #proved: { readonly key: string; readonly checksum: string } | null = null;
  #script: { readonly checksum: string; readonly isScript: boolean } | null = null;
  #respawns = 0;
  readonly #inTurn = oneAtATime();

  constructor(files: NodeFiles, hashes: FileHashes) {
    this.#files = files;
    this.#hashes = hashes;
  }

  /** Calls are serialized, because a heartbeat and an upgrade may call at once and each respawn must count once. */
  observe(service: ServiceProcesses, installedChecksum: string | null): Promise<NodeProcessStatus> {
    if (installedChecksum !== null) this.#releases.add(installedChecksum);
    return this.#inTurn(() => this.#observe(service, installedChecksum));
  }

  /** A deliberate start resets the count, as it does for the service manager's restarts. */
  reset(): void {
    this.#last = null;
    this.#proved = null;
    this.#respawns = 0;
  }

  async #observe(service: ServiceProcesses, installedChecksum: string | null): Promise<NodeProcessStatus> {
    const { main } = service;
    const last = main && this.#last && isSameProcess(main, this.#last.main) ? this.#last : null;
    const claimed = service.processes.length === 0 ? null : await claimedRelease(this.#files.installPath, this.#hashes);
    const installed = claimed && { ...claimed, checksum: installedChecksum ?? claimed.checksum };
    if (installed !== null) this.#releases.add(installed.binaryChecksum);
    const { process, script } = await this.#findNode(service, installed, last);
    const checksum = process && (await this.#releaseOf(process, script, installed));
    const commandLine = process && commandLineOf(process.pid);
    if (process === null || checksum === null || commandLine === null) {
      return { process: null, checksum: null, exited: last !== null, respawns: this.#respawns };
    }
    // Another command line is another step of the script, such as `node migrate` before `node start`.
    const isRespawn = last?.commandLine === commandLine && process.startedAt > last.process.startedAt;
    if (isRespawn) this.#respawns += 1;
    if (isRespawn || (await ageMs(process)) >= QUERY_MS) {
      this.#last = main && { process, main, commandLine, isScriptOnly: script?.runs === 'script' };
    }
    return { process, checksum, exited: false, respawns: this.#respawns };
  }

  async #findNode(
    service: ServiceProcesses,
    installed: InstalledRelease | null,
    last: Sighting | null,
  ): Promise<{ process: ProcessIdentity | null; script: ScriptProcess | null }> {
    const isScript = installed !== null && (await this.#isScript(installed));
    const script = isScript ? await findScriptProcess(byAge(service.processes), installed) : null;
    if (script?.runs === 'release') return { process: script.process, script };
    const program = await this.#find(service);
    if (program !== null) return { process: program, script: null };
    // A script that lives on after the node that it started is only a wrapper.
    const hasOutlivedNode = script?.runs === 'script' && last !== null && !last.isScriptOnly;
    return { process: hasOutlivedNode ? null : (script?.process ?? null), script };
  }

  async #isScript({ binary, binaryChecksum: checksum }: InstalledRelease): Promise<boolean> {
    if (this.#script?.checksum === checksum) return this.#script.isScript;
    const type = await programType(binary).catch(() => undefined); // an upgrade may be replacing it
    if (type !== undefined) this.#script = { checksum, isScript: type === 'script' };
    return type === 'script';
  }

  async #releaseOf(
    process: ProcessIdentity,
    script: ScriptProcess | null,
    installed: InstalledRelease | null,
  ): Promise<string | null> {
    const { pid, startedAt } = process;
    const key = `${pid} ${startedAt} ${await this.#hashes.of(`/proc/${pid}/exe`)} ${commandLineOf(pid)}`;
    if (this.#proved?.key === key) return this.#proved.checksum;
    const checksum =
      script && installed
        ? await releaseOfScript(script, this.#files.installPath, installed, this.#hashes)
        : await releaseOfProgram(pid, installed, this.#hashes);
    // A younger process may not have loaded its libraries yet.
    const isSettled = checksum !== null && checksum === installed?.checksum && (await ageMs(process)) >= QUERY_MS;
    if (isSettled) this.#proved = { key, checksum };
    return checksum;
  }

  /** The oldest match is the node; younger ones are its workers, or queries by the same binary. */
  async #find({ main, processes, rootDirectory = '' }: ServiceProcesses): Promise<ProcessIdentity | null> {
    const target = resolveLinks(this.#files.installPath);
    const running = await Promise.all(
      byAge(processes).map(async ({ pid, startedAt }) => ({
        process: { pid, startedAt },
        path: await executableOf(pid),
      })),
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
    return (isRelease || similarName) && writesIn(pid, `${resolveLinks(this.#files.dataDir)}/`);
  }
}

function byAge(processes: readonly ProcessIdentity[]): ProcessIdentity[] {
  return processes.toSorted((a, b) => a.startedAt - b.startedAt || a.pid - b.pid);
}
