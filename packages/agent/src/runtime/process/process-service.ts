import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { removeDurably, replaceFile, syncFolder } from '../../host/atomic-file.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import { bootId, executableOf, isAlive, type ProcessIdentity } from '../../host/process-table.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { RuntimeError, type RuntimeStatus, type StartOptions } from '../contract/runtime-adapter.ts';
import { instancesOutside, type NodeFiles, requireNoInstanceOutside } from '../service/data-dir-fence.ts';
import { errorLine, startFailed } from '../service/error-line.ts';
import { NodeProcessTracker } from '../service/node-process.ts';
import { systemUser } from '../service/system-user.ts';
import { ServiceFiles, type ServiceSpec, type SupervisorState } from './service-files.ts';
import { tailOfLog } from './service-log.ts';
import { processesOfService } from './service-processes.ts';
import { executableAge, stateOf } from './service-state.ts';

/** The poll interval is 1% of the time waited so far, so polling adds little to any wait. */
const SHARE_OF_WAIT = 0.01;
const LEAST_POLL_MS = 1;
const MOST_POLL_MS = 50;
/** A Go panic is followed by a long stack trace. */
const LOG_LINES = 200;
/** How long a new supervisor may take to write its state. */
const SUPERVISOR_START_MS = 20_000;

export interface ProcessServiceSettings {
  /** This component's directory in the agent's state. */
  readonly folder: string;
  readonly name: string;
  /** An unsupervised process that runs this binary and writes to this data directory is another instance. */
  readonly nodeFiles: NodeFiles;
  readonly spec: Omit<ServiceSpec, 'user'> & { readonly user: string | null };
  readonly autostart: boolean;
  /** The command that starts a supervisor. The service directory is appended. */
  readonly supervisorCommand: readonly [program: string, ...args: string[]];
  readonly hashes: FileHashes;
}

/** The agent's side of a supervised node. It writes the desired state to a file and observes /proc. */
export class ProcessService {
  readonly #settings: ProcessServiceSettings;
  readonly #files: ServiceFiles;
  readonly #node: NodeProcessTracker;

  constructor(settings: ProcessServiceSettings) {
    this.#settings = settings;
    this.#files = new ServiceFiles(settings.folder);
    this.#node = new NodeProcessTracker(settings.nodeFiles, settings.hashes);
  }

  get name(): string {
    return this.#settings.name;
  }

  async prepare(): Promise<void> {
    await this.#writeSpec();
    const desired = this.#files.readDesired();
    if (desired === null) await this.#files.writeDesired({ run: this.#settings.autostart, generation: 0 });
    if (desired?.run ?? this.#settings.autostart) await this.#ensureSupervisor();
  }

  async leave(): Promise<void> {
    await this.release();
  }

  async status(installedChecksum: string | null): Promise<RuntimeStatus> {
    const desired = this.#files.readDesired();
    const state = await this.#currentState();
    const processes = await this.#candidatesForNode(state?.child ?? null);
    const main =
      processes.find(({ pid, startedAt }) => pid === state?.child?.pid && startedAt === state.child.startedAt) ?? null;
    const node = await this.#node.observe({ main, processes }, installedChecksum);
    const wantedRunning = desired?.run ?? false;
    return {
      state: stateOf(wantedRunning, main, processes),
      wantedRunning,
      held: existsSync(this.#files.holdPath),
      mainPid: main?.pid ?? null,
      mainPidStartedAt: main?.startedAt ?? null,
      restarts: (state?.restarts ?? 0) + node.respawns,
      runningChecksum: node.checksum,
      installedChecksum,
      crashed: wantedRunning && (main === null ? state?.lastExit != null : node.exited),
      nodeProcess: node.process,
    };
  }

  /** A scan reads the environment of every process of the host, which is wasted when the main process is the node. */
  async #candidatesForNode(main: ProcessIdentity | null): Promise<ProcessIdentity[]> {
    const binary = resolveLinks(this.#settings.nodeFiles.installPath);
    const isNode = main !== null && (await isAlive(main)) && (await executableOf(main.pid)) === binary;
    return isNode ? [main] : processesOfService(this.#files.folder);
  }

  async start({ signal, stableMs, toleratedRestarts = 0 }: StartOptions): Promise<void> {
    const wanted = this.#files.readDesired()?.run === true;
    const processes = (await this.#isKnownStopped()) ? [] : await processesOfService(this.#files.folder);
    const isUp = wanted && processes.length > 0;
    const restarts = isUp ? ((await this.#currentState())?.restarts ?? 0) : 0;
    if (!isUp) await this.#requireFence(processes);
    if (isUp) {
      await this.release();
      await this.#ensureSupervisor();
    } else {
      await this.#launch();
    }
    const generation = this.#files.readDesired()?.generation ?? 0;
    await this.#watchUntilStable(generation, restarts + toleratedRestarts, stableMs, signal);
  }

  /**
   * Writes the desired state while the hold still keeps the node down, then starts it by removing the hold. The removal
   * is fsynced after the start. That is safe: after a power loss the node is held again and its attempt is still open.
   */
  async #launch(): Promise<void> {
    this.#node.reset();
    await this.#writeSpec();
    await this.#order(true);
    await rm(this.#files.holdPath, { force: true });
    await this.#wakeSupervisor();
    await syncFolder(this.#files.folder);
  }

  async stop(signal: AbortSignal): Promise<void> {
    if (this.#files.readDesired()?.run === true) {
      await this.#order(false);
      await this.#wakeSupervisor();
    }
    await this.#until(
      signal,
      () => this.#isStopped(),
      () =>
        new RuntimeError(
          'stop_overrun',
          `${this.name} is still stopping after its timeout and is not killed: wait until it exits, or raise budgets.stop_seconds`,
        ),
    );
  }

  /** True when no process is running and the supervisor, if there is one, has seen the stop request. */
  async #isStopped(): Promise<boolean> {
    if ((await this.#currentState()) !== null) return this.#isKnownStopped();
    if ((await processesOfService(this.#files.folder)).length === 0) return true;
    await this.#ensureSupervisor(); // someone killed it; a new one finishes the stop
    return false;
  }

  /**
   * True when a running supervisor has seen all processes exit since the last request. It checks again before it starts
   * any, so callers can skip a scan of /proc while the node is down.
   */
  async #isKnownStopped(): Promise<boolean> {
    const state = await this.#currentState();
    const { run, generation } = this.#files.readDesired() ?? { run: false, generation: 0 };
    return !run && state?.phase === 'stopped' && state.generation >= generation;
  }

  async waitUntilGone(signal: AbortSignal): Promise<void> {
    await this.#until(
      signal,
      async () => (await processesOfService(this.#files.folder)).length === 0,
      () => new RuntimeError('stop_overrun', `${this.name} is still stopping`),
    );
  }

  async hold(): Promise<void> {
    await replaceFile(this.#files.holdPath, 'this node is being changed by hoodcloud-agent\n');
  }

  async release(): Promise<void> {
    if (existsSync(this.#files.holdPath)) await removeDurably(this.#files.holdPath);
  }

  logTail(maxLines: number): Promise<string[]> {
    return tailOfLog(this.#files.logPath, maxLines);
  }

  /** Stops the node, then the supervisor, at the end of a demo or a test. */
  async shutDown(signal: AbortSignal): Promise<void> {
    const state = await this.#currentState();
    if (state === null) return;
    process.kill(state.supervisor.pid, 'SIGTERM');
    await this.#until(
      signal,
      async () => !(await isAlive(state.supervisor)),
      () => new RuntimeError('stop_overrun', `the supervisor of ${this.name} is still waiting for its node to stop`),
    );
  }

  /** Checks before the stop for anything that would block the start. */
  async requireReady(): Promise<void> {
    // a node that stays stopped cannot conflict with another instance
    if (this.#files.readDesired()?.run !== true) return;
    await this.#requireNoneOutside();
  }

  /**
   * Lists the service's own processes only after finding an instance, since the supervisor may have just started it.
   */
  async #requireNoneOutside(): Promise<void> {
    const { nodeFiles } = this.#settings;
    if ((await instancesOutside(nodeFiles, [])).length === 0) return;
    await requireNoInstanceOutside(this.name, nodeFiles, await processesOfService(this.#files.folder));
  }

  /** Requires that no process of an earlier instance is running and that none will be restarted. */
  async #requireFence([earlier]: readonly ProcessIdentity[]): Promise<void> {
    if (earlier === undefined) return this.#requireNoneOutside();
    throw new RuntimeError(
      'fence_violated',
      `${this.name} can't be started: process ${earlier.pid} of its earlier instance is still running, and two instances would double-sign; wait until it has exited`,
    );
  }

  async #watchUntilStable(
    generation: number,
    mostRestarts: number,
    stableMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    let last: SupervisorState | null = null;
    const ageMs = executableAge();
    await this.#until(
      signal,
      async () => {
        const state = await this.#currentState();
        if (state === null || state.generation !== generation) return false;
        last = state;
        if (state.restarts > mostRestarts)
          throw startFailed(this.name, `it exited with ${state.lastExit}`, errorLine(await this.logTail(LOG_LINES)));
        if (state.child === null || state.phase !== 'running' || !(await isAlive(state.child))) return false;
        return (await ageMs(state.child)) >= stableMs;
      },
      () => this.#startFailedNow(last),
      MOST_POLL_MS, // poll slowly, because the starting node needs the CPU
    );
  }

  #startFailedNow(last: SupervisorState | null): RuntimeError {
    const seen =
      last === null ? 'its supervisor did not respond' : `it is ${last.phase}, last exit: ${last.lastExit ?? 'none'}`;
    return new RuntimeError('start_failed', `${this.name} did not become stable in time: ${seen}`);
  }

  async #order(run: boolean): Promise<void> {
    const { generation } = this.#files.readDesired() ?? { generation: 0 };
    await this.#files.writeDesired({ run, generation: generation + 1 });
    await this.#ensureSupervisor();
  }

  async #wakeSupervisor(): Promise<void> {
    const state = await this.#currentState();
    if (state !== null) process.kill(state.supervisor.pid, 'SIGHUP');
  }

  async #writeSpec(): Promise<void> {
    await this.#files.create();
    const { spec } = this.#settings;
    const wanted = { ...spec, user: spec.user === null ? null : idsOf(spec.user) };
    if (!isDeepStrictEqual(wanted, this.#files.readSpec())) await this.#files.writeSpec(wanted);
  }

  /** Null when no supervisor is running. The state that a dead one wrote is stale. */
  async #currentState(): Promise<SupervisorState | null> {
    const state = this.#files.readState();
    if (state === null || state.bootId !== (await bootId())) return null;
    return (await isAlive(state.supervisor)) ? state : null;
  }

  async #ensureSupervisor(): Promise<void> {
    if ((await this.#currentState()) !== null) return;
    const [program, ...args] = this.#settings.supervisorCommand;
    const log = openSync(this.#files.supervisorLogPath, 'a', 0o600);
    const { folder } = this.#files;
    const child = spawn(program, [...args, folder], { cwd: folder, detached: true, stdio: ['ignore', log, log] });
    child.unref();
    closeSync(log);
    await this.#until(
      AbortSignal.timeout(SUPERVISOR_START_MS),
      async () => (await this.#currentState()) !== null,
      () =>
        new RuntimeError(
          'supervisor_failed',
          `the supervisor of ${this.name} did not start: see ${this.#files.supervisorLogPath}`,
        ),
    );
  }

  async #until(signal: AbortSignal, holds: () => Promise<boolean>, late: () => RuntimeError, least = LEAST_POLL_MS) {
    const began = performance.now();
    while (!(await holds())) {
      if (signal.aborted) throw late();
      const pause = (performance.now() - began) * SHARE_OF_WAIT;
      await sleep(Math.min(MOST_POLL_MS, Math.max(least, pause)));
    }
  }
}

function idsOf(user: string): { uid: number; gid: number } {
  const { uid, gid } = systemUser(user);
  return { uid, gid };
}
