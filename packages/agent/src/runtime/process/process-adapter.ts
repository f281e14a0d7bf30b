import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { removeDurably, replaceFile, syncFolder } from '../../host/atomic-file.ts';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import { bootId, executableOf, isAlive, type ProcessIdentity } from '../../host/process-table.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { reserveServiceFiles } from '../backup/reserve-files.ts';
import type { HookRunner } from '../contract/hook-contract.ts';
import {
  type RuntimeAdapter,
  RuntimeError,
  type RuntimeStatus,
  type StartOptions,
} from '../contract/runtime-adapter.ts';
import { FileAdapter } from '../files/file-adapter.ts';
import type { ReleaseSettings } from '../kinds/release-kind.ts';
import { instancesOutside, requireNoInstanceOutside } from '../service/data-dir-fence.ts';
import { EXIT_LOG_LINES, errorLine, startFailed } from '../service/error-line.ts';
import { NodeProcessTracker } from '../service/node-process.ts';
import { systemUser } from '../service/service-identity.ts';
import { ProcessHooks } from './process-hooks.ts';
import { type ProcessRuntimeConfig, ServiceFiles, type SupervisorState, tailOfLog } from './service-files.ts';
import { executableAge, processesOfService, stateOf } from './service-processes.ts';
import { supervisorCommand } from './supervisor-command.ts';

/** The poll interval is 1% of the time waited so far, so polling adds little to any wait. */
const SHARE_OF_WAIT = 0.01;
const LEAST_POLL_MS = 1;
const MOST_POLL_MS = 50;
/** How long a new supervisor may take to write its state. */
const SUPERVISOR_START_MS = 20_000;

const LOG_MAX_BYTES = 64 * 1024 * 1024;

/** A component that runs as a plain process, from the agent's configuration. */
export interface ProcessComponent extends Omit<ReleaseSettings, 'hashes'> {
  readonly binaryName: string;
  readonly runtime: ProcessRuntimeConfig;
  readonly stateDir: string;
  readonly dataDir: string;
  readonly hookPrograms?: readonly string[];
}

interface ProcessParts {
  readonly hashes: FileHashes;
  /** Starts a supervisor, by default the agent's own. The service directory is appended. */
  readonly supervisorCommand?: readonly [program: string, ...args: string[]];
  readonly logMaxBytes?: number;
}

/** A node under the built-in supervisor. It writes the desired state to a file and observes /proc. See `RuntimeAdapter`. */
export class ProcessAdapter extends FileAdapter implements RuntimeAdapter {
  readonly runtimeType = 'process';
  readonly hooks: HookRunner;
  readonly #component: ProcessComponent;
  readonly #parts: ProcessParts;
  readonly #files: ServiceFiles;
  readonly #node: NodeProcessTracker;

  constructor(component: ProcessComponent, parts: ProcessParts) {
    super({ ...component, hashes: parts.hashes });
    this.hooks = new ProcessHooks({ ...component.runtime, ...component, hookPrograms: component.hookPrograms ?? [] });
    this.#component = component;
    this.#parts = parts;
    this.#files = new ServiceFiles(join(component.stateDir, 'process', component.binaryName));
    this.#node = new NodeProcessTracker(component, parts.hashes);
  }

  serviceName(): string {
    return this.#component.binaryName;
  }

  async prepare(): Promise<void> {
    await this.#writeSpec();
    const desired = this.#files.readDesired();
    if (desired === null) await this.#files.writeDesired({ run: this.#component.runtime.autostart, generation: 0 });
    if (desired?.run ?? this.#component.runtime.autostart) await this.#ensureSupervisor();
  }

  async leave(): Promise<void> {
    await this.release();
  }

  async status(): Promise<RuntimeStatus> {
    const installedChecksum = await this.installedChecksum();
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
    const binary = resolveLinks(this.#component.installPath);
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
    if (await until(() => this.#isStopped(), signal)) return;
    throw new RuntimeError(
      'stop_overrun',
      `${this.serviceName()} is still stopping after its timeout and is not killed: wait until it exits, or raise budgets.stop_seconds`,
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
    if (await until(async () => (await processesOfService(this.#files.folder)).length === 0, signal)) return;
    throw new RuntimeError('stop_overrun', `${this.serviceName()} is still stopping`);
  }

  async hold(): Promise<void> {
    await replaceFile(this.#files.holdPath, 'this node is being changed by hoodcloud-agent\n');
  }

  async release(): Promise<void> {
    if (existsSync(this.#files.holdPath)) await removeDurably(this.#files.holdPath);
  }

  protected override async serviceProcess(): Promise<number | null> {
    return (await this.status()).mainPid;
  }

  protected override reserveForService(reserve: ReserveBuilder): Promise<void> {
    return reserveServiceFiles(reserve, this.#files.folder);
  }

  /** Nothing to clean up: a rollback needs only the backup, which the attempt store prunes. */
  async confirm(): Promise<void> {
    return;
  }

  logTail(maxLines: number): Promise<string[]> {
    return tailOfLog(this.#files.logPath, maxLines);
  }

  /** Stops the node, then the supervisor, at the end of a demo or a test. */
  async shutDown(signal: AbortSignal): Promise<void> {
    const state = await this.#currentState();
    if (state === null) return;
    process.kill(state.supervisor.pid, 'SIGTERM');
    if (await until(async () => !(await isAlive(state.supervisor)), signal)) return;
    throw new RuntimeError(
      'stop_overrun',
      `the supervisor of ${this.serviceName()} is still waiting for its node to stop`,
    );
  }

  /** Checks before the stop for anything that would block the start. */
  override async requireReady(): Promise<void> {
    // a node that stays stopped cannot conflict with another instance
    if (this.#files.readDesired()?.run !== true) return;
    await this.#requireNoneOutside();
  }

  /**
   * Lists the service's own processes only after finding an instance, since the supervisor may have just started it.
   */
  async #requireNoneOutside(): Promise<void> {
    if ((await instancesOutside(this.#component, [])).length === 0) return;
    await requireNoInstanceOutside(this.serviceName(), this.#component, await processesOfService(this.#files.folder));
  }

  /** Requires that no process of an earlier instance is running and that none will be restarted. */
  async #requireFence([earlier]: readonly ProcessIdentity[]): Promise<void> {
    if (earlier === undefined) return this.#requireNoneOutside();
    throw new RuntimeError(
      'fence_violated',
      `${this.serviceName()} can't be started: process ${earlier.pid} of its earlier instance is still running, and two instances would double-sign; wait until it has exited`,
    );
  }

  async #watchUntilStable(
    generation: number,
    mostRestarts: number,
    stableMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    let seen = 'its supervisor did not respond';
    const ageMs = executableAge();
    const isStable = async (): Promise<boolean> => {
      const state = await this.#currentState();
      if (state === null || state.generation !== generation) return false;
      seen = `it is ${state.phase}, last exit: ${state.lastExit ?? 'none'}`;
      if (state.restarts > mostRestarts)
        throw startFailed(
          this.serviceName(),
          `it exited with ${state.lastExit}`,
          errorLine(await this.logTail(EXIT_LOG_LINES)),
        );
      if (state.child === null || state.phase !== 'running' || !(await isAlive(state.child))) return false;
      return (await ageMs(state.child)) >= stableMs;
    };
    if (await until(isStable, signal, MOST_POLL_MS)) return; // poll slowly, because the starting node needs the CPU
    throw new RuntimeError('start_failed', `${this.serviceName()} did not become stable in time: ${seen}`);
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
    const {
      command,
      cwd,
      env,
      stop_signal: stopSignal,
      restart_delay_ms: restartDelayMs,
      user: name,
    } = this.#component.runtime;
    const { logMaxBytes = LOG_MAX_BYTES } = this.#parts;
    const account = name === null ? null : systemUser(name);
    const user = account && { uid: account.uid, gid: account.gid };
    const wanted = { command, cwd, env, user, stopSignal, restartDelayMs, logMaxBytes };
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
    const [program, ...args] = this.#parts.supervisorCommand ?? supervisorCommand();
    const log = openSync(this.#files.supervisorLogPath, 'a', 0o600);
    const { folder } = this.#files;
    const child = spawn(program, [...args, folder], { cwd: folder, detached: true, stdio: ['ignore', log, log] });
    child.unref();
    closeSync(log);
    if (await until(async () => (await this.#currentState()) !== null, AbortSignal.timeout(SUPERVISOR_START_MS)))
      return;
    throw new RuntimeError(
      'supervisor_failed',
      `the supervisor of ${this.serviceName()} did not start: see ${this.#files.supervisorLogPath}`,
    );
  }
}

/** Polls until the condition holds. False if the signal aborts first. */
async function until(holds: () => Promise<boolean>, signal: AbortSignal, leastMs = LEAST_POLL_MS): Promise<boolean> {
  const began = performance.now();
  while (!(await holds())) {
    if (signal.aborted) return false;
    await sleep(Math.min(MOST_POLL_MS, Math.max(leastMs, (performance.now() - began) * SHARE_OF_WAIT)));
  }
  return true;
}
