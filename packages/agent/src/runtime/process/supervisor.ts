import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { lockProcess } from '../../host/process-lock.ts';
import { bootId, isAlive, type ProcessIdentity, readProcess, sendSignal } from '../../host/process-table.ts';
import {
  type DesiredState,
  markDeliberateStart,
  rotateLog,
  ServiceFiles,
  type ServiceSpec,
  type SupervisorState,
} from './service-files.ts';
import { processesOfService, serviceMark } from './service-processes.ts';

/** Poll interval for the desired state, an adopted node and the log size. */
const TICK_MS = 500;
/** Only the parent of a process learns its exit status. */
const UNSEEN_EXIT = 'an unknown status (its supervisor was not its parent)';

/**
 * Keeps one node running, like `Restart=always`, from a separate process that outlives the agent. It follows
 * `desired.json`, rereads it on SIGHUP and respects the hold file. It never kills, and it starts the node only after
 * every process of the earlier instance has exited.
 */
export class Supervisor {
  readonly #files: ServiceFiles;
  #state: SupervisorState;
  #restartAtMs = 0;
  /** What the last stop signal was sent for. It is sent once, to spare processes that a node spawns during shutdown. */
  #signalledFor = '';
  /** The last node that was asked to stop. Its exit may be noticed only after the next start was ordered. */
  #stoppedPid: number | null = null;
  #ending = false;
  /** The content of the state file. A failed write is retried at the next poll. */
  #written = '';
  /** Whether the node is our own child, so that its exit arrives as an event. */
  #isParent = false;
  #turn: Promise<void> = Promise.resolve();

  private constructor(files: ServiceFiles, state: SupervisorState) {
    this.#files = files;
    this.#state = state;
  }

  /** Takes over from an earlier supervisor and adopts its running node. The process exits on shutdown. */
  static async run(folder: string): Promise<void> {
    if ((await lockProcess(`supervisor ${folder}`)) === null) return; // a service has only one supervisor

    const files = new ServiceFiles(folder);
    const own = await readProcess(process.pid);
    if (own === null) throw new Error('/proc does not show this process');
    const boot = await bootId();
    const found = files.readState();
    const earlier = found?.bootId === boot ? found : null;
    const child = earlier?.child && (await isAlive(earlier.child)) ? earlier.child : null;
    const endedAlone = earlier?.child != null && child === null;
    const supervisor = new Supervisor(files, {
      bootId: boot,
      supervisor: { pid: own.pid, startedAt: own.startedAt },
      child,
      phase: child === null ? 'stopped' : 'running',
      restarts: (earlier?.restarts ?? 0) + (endedAlone ? 1 : 0),
      generation: earlier?.generation ?? -1,
      lastExit: endedAlone ? UNSEEN_EXIT : (earlier?.lastExit ?? null),
    });
    process.on('SIGHUP', () => supervisor.#pollSoon());
    process.on('SIGTERM', () => supervisor.#endSoon());
    setInterval(() => supervisor.#pollSoon(), TICK_MS);
    supervisor.#pollSoon();
  }

  /** Stops the node, then exits, at host shutdown or the end of a test. The desired state is unchanged. */
  #endSoon(): void {
    this.#ending = true;
    this.#pollSoon();
  }

  #pollSoon(): void {
    this.#turn = this.#turn.then(() => this.#reconcile()).catch(logError);
  }

  /** Takes one step from the actual state towards the desired state. */
  async #reconcile(): Promise<void> {
    const spec = this.#files.readSpec();
    if (spec === null) throw new Error(`${this.#files.folder} contains no spec.json`);
    const desired = this.#files.readDesired() ?? { run: false, generation: 0 };
    const processes = await this.#processes();
    if (desired.run && !this.#ending) await this.#keepRunning(spec, desired, processes);
    else await this.#keepStopped(spec, desired, processes);
    await rotateLog(this.#files.logPath, spec.logMaxBytes);
  }

  /** Scans /proc only after the main process has exited. */
  async #processes(): Promise<ProcessIdentity[]> {
    const { child } = this.#state;
    return child !== null && (await isAlive(child)) ? [child] : processesOfService(this.#files.folder);
  }

  async #keepRunning(spec: ServiceSpec, desired: DesiredState, processes: readonly ProcessIdentity[]): Promise<void> {
    const isNew = desired.generation !== this.#state.generation;
    if (isNew) {
      this.#restartAtMs = 0;
      this.#note({
        generation: desired.generation,
        restarts: 0,
        ...(processes.length === 0 && { lastExit: null }),
      });
      if (processes.length === 0) markDeliberateStart(this.#files.logPath);
    }
    const { child } = this.#state;
    if (child !== null && processes.includes(child)) {
      this.#note({ phase: 'running' });
    } else if (child !== null && !this.#isParent) {
      this.#noteExit(spec, child.pid, UNSEEN_EXIT);
    } else if (processes.length > 0) {
      this.#adoptOrSweep(spec, processes);
    } else if (existsSync(this.#files.holdPath)) {
      this.#note({ child: null, phase: 'held' });
    } else if (Date.now() >= this.#restartAtMs) {
      await this.#spawn(spec);
    } else {
      this.#note({ child: null, phase: 'waiting_restart' });
    }
  }

  /** If there is no known child, an earlier supervisor died before recording these. The oldest is the node. */
  #adoptOrSweep(spec: ServiceSpec, processes: readonly ProcessIdentity[]): void {
    const [oldest] = processes.toSorted((a, b) => a.startedAt - b.startedAt);
    if (this.#state.child === null && oldest !== undefined && !this.#isParent) {
      this.#note({ child: oldest, phase: 'running' });
      return;
    }
    this.#sweep(spec, processes);
    this.#note({ phase: 'stopping' });
  }

  async #keepStopped(spec: ServiceSpec, desired: DesiredState, processes: readonly ProcessIdentity[]): Promise<void> {
    if (processes.length > 0) {
      const { child } = this.#state;
      this.#stoppedPid = child?.pid ?? null;
      const all = await processesOfService(this.#files.folder);
      const order = `order ${desired.generation}, ending ${this.#ending}`;
      if (child !== null && processes.includes(child)) this.#signalOnce(order, spec, all);
      else this.#sweep(spec, all);
      this.#note({ generation: desired.generation, phase: 'stopping' });
      return;
    }
    this.#note({ generation: desired.generation, child: null, phase: 'stopped' });
    if (this.#ending) process.exit(0);
  }

  /** Signals the processes that the main process left behind, which nothing else would stop. */
  #sweep(spec: ServiceSpec, leftovers: readonly ProcessIdentity[]): void {
    this.#signalOnce(`leftovers ${leftovers.map(({ pid }) => pid).join()}`, spec, leftovers);
  }

  #signalOnce(occasion: string, spec: ServiceSpec, processes: readonly ProcessIdentity[]): void {
    if (this.#signalledFor === occasion) return;
    this.#signalledFor = occasion;
    for (const { pid } of processes) sendSignal(pid, spec.stopSignal);
  }

  async #spawn(spec: ServiceSpec): Promise<void> {
    const [program = '', ...args] = spec.command;
    const log = openSync(this.#files.logPath, 'a', 0o640);
    try {
      const child = spawn(program, args, {
        cwd: spec.cwd ?? this.#files.folder,
        env: { ...inherited(), ...spec.env, ...serviceMark(this.#files.folder) },
        stdio: ['ignore', log, log],
        detached: true, // it must not get terminal signals, and it outlives the supervisor
        ...(spec.user ?? {}),
      });
      await this.#watch(child, spec);
    } finally {
      closeSync(log);
    }
  }

  async #watch(child: ChildProcess, spec: ServiceSpec): Promise<void> {
    this.#isParent = true;
    const ended = (how: string) => {
      this.#turn = this.#turn.then(() => this.#noteExit(spec, child.pid, how)).catch(logError);
      this.#pollSoon();
    };
    child.once('exit', (code, signal) => ended(signal === null ? `exit status ${code}` : `signal ${signal}`));
    child.once('error', (error) => ended(`it could not be started: ${error.message}`));
    const entry = child.pid === undefined ? null : await readProcess(child.pid);
    if (entry !== null) this.#note({ child: { pid: entry.pid, startedAt: entry.startedAt }, phase: 'running' });
  }

  /** Records the node's exit. Unless a stop was requested, the node restarts after the delay. */
  #noteExit(spec: ServiceSpec, pid: number | undefined, lastExit: string): void {
    const desired = this.#files.readDesired();
    this.#isParent = true; // the adopted process is gone, and the next one will be our child
    const wasStopped = pid === this.#stoppedPid;
    if (wasStopped) this.#stoppedPid = null;
    if (wasStopped && desired?.run === true) {
      this.#pollSoon();
      return;
    }
    this.#restartAtMs = Date.now() + spec.restartDelayMs;
    if (desired?.run !== true || this.#ending) {
      this.#note({ lastExit });
      return;
    }
    this.#note({ lastExit, phase: 'waiting_restart', restarts: this.#state.restarts + 1 });
    setTimeout(() => this.#pollSoon(), spec.restartDelayMs + 1);
  }

  #note(change: Partial<SupervisorState>): void {
    this.#state = { ...this.#state, ...change };
    const text = JSON.stringify(this.#state);
    if (text === this.#written) return;
    this.#files.writeState(this.#state);
    this.#written = text;
  }
}

/** A clean environment, like a service manager's. The agent's own is not passed on. */
function inherited(): Record<string, string> {
  const names = ['PATH', 'HOME', 'LANG', 'TZ'];
  return Object.fromEntries(
    names.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])),
  );
}

function logError(error: unknown): void {
  console.error(new Date().toISOString(), error);
}
