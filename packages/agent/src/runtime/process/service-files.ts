import { appendFileSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { copyFile, open, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { orNullOn } from '../../errors/agent-error.ts';
import { isDiskFull } from '../../host/host-error.ts';
import type { ProcessIdentity } from '../../host/process-table.ts';
import { sizeOf, withFile } from '../../host/read-if-there.ts';
import { writeJson, writeStateJson } from '../../host/record-file.ts';

/** How the supervisor runs the node; written by the agent, read before each start of the node. */
export interface ServiceSpec extends Pick<ProcessRuntimeConfig, 'command' | 'cwd' | 'env'> {
  readonly user: { readonly uid: number; readonly gid: number } | null;
  readonly stopSignal: 'SIGTERM' | 'SIGINT';
  readonly restartDelayMs: number;
  readonly logMaxBytes: number;
}

/** The state that the agent or the operator wants. The generation increases with each request. */
export interface DesiredState {
  readonly run: boolean;
  readonly generation: number;
}

/** The supervisor's latest state. The boot id shows when a reboot has made it stale. */
export interface SupervisorState {
  readonly bootId: string;
  readonly supervisor: ProcessIdentity;
  readonly child: ProcessIdentity | null;
  readonly phase: 'running' | 'stopping' | 'waiting_restart' | 'held' | 'stopped';
  /** Since the last deliberate start. */
  readonly restarts: number;
  /** The generation of the last request that it has seen. */
  readonly generation: number;
  /** How the node last exited, for display. */
  readonly lastExit: string | null;
}

/**
 * The files through which the agent and a component's supervisor communicate. They outlive both. They are small and are
 * accessed synchronously, because each trip through the thread pool adds to the node's downtime.
 */
export class ServiceFiles {
  readonly folder: string;
  readonly holdPath: string;
  readonly logPath: string;
  readonly supervisorLogPath: string;

  constructor(folder: string) {
    this.folder = folder;
    this.holdPath = join(folder, 'hold');
    this.logPath = join(folder, 'node.log');
    this.supervisorLogPath = join(folder, 'supervisor.log');
  }

  async writeSpec(spec: ServiceSpec): Promise<void> {
    await writeStateJson(join(this.folder, 'spec.json'), spec);
  }

  /** Null before the agent has prepared the service. */
  readSpec(): ServiceSpec | null {
    return this.#read<ServiceSpec>('spec.json');
  }

  /** Null before the first request. */
  readDesired(): DesiredState | null {
    return this.#read<DesiredState>('desired.json');
  }

  /** Written durably, so that a node that an operator stopped stays stopped after a reboot. */
  async writeDesired(desired: DesiredState): Promise<void> {
    await writeJson(join(this.folder, 'desired.json'), desired);
  }

  /** Null before the first supervisor, or if a power loss corrupted the file. In both cases none is running. */
  readState(tries = 3): SupervisorState | null {
    try {
      return this.#read<SupervisorState>('state.json');
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return tries > 1 ? this.readState(tries - 1) : null; // it may be being overwritten
    }
  }

  /**
   * Atomic but not fsynced: the state is stale after a reboot anyway, and an fsync would delay the node. On a full disk
   * it is overwritten within the block that it already has, so that the node can still be stopped and started.
   */
  writeState(state: SupervisorState): void {
    const [temp, path] = [join(this.folder, '.state.json.tmp'), join(this.folder, 'state.json')];
    const text = `${JSON.stringify(state)}\n`;
    try {
      writeFileSync(temp, text, { mode: 0o600 });
      renameSync(temp, path);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      writeFileSync(path, text.padEnd(statSync(path).size), { flag: 'r+' });
      rmSync(temp, { force: true });
    }
  }

  #read<T>(name: string): T | null {
    return orNullOn(['ENOENT'], () => JSON.parse(readFileSync(join(this.folder, name), 'utf8')));
  }
}

const MARK = '--- started by hoodcloud-agent';
const TAIL_BYTES = 256 * 1024;

/** Restarts after a crash leave no mark: their lines belong to the start that failed. */
export function markDeliberateStart(path: string): void {
  try {
    appendFileSync(path, `${MARK} at ${new Date().toISOString()} ---\n`, { mode: 0o640 });
  } catch (error) {
    if (!isDiskFull(error)) throw error; // a missing mark must not delay the start
  }
}

/**
 * Keeps the log from filling the disk by copying and truncating it. The node writes directly to the file rather than to
 * a pipe, because it outlives its supervisor. Lines written during the copy may be lost.
 */
export async function rotateLog(path: string, maxBytes: number): Promise<void> {
  if ((await sizeOf(path)) <= maxBytes) return;
  await copyFile(path, `${path}.1`);
  await truncate(path);
}

/** Last lines since the latest deliberate start, oldest first. */
export async function tailOfLog(path: string, maxLines: number): Promise<string[]> {
  const size = await sizeOf(path);
  if (size === 0) return [];
  return withFile(open(path, 'r'), async (file) => {
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    await file.read(bytes, 0, bytes.length, size - bytes.length);
    const lines = bytes.toString('utf8').replace(/\n$/, '').split('\n');
    const start = lines.findLastIndex((line) => line.startsWith(MARK));
    return lines.slice(start + 1).slice(-maxLines);
  });
}

export interface ProcessRuntimeConfig {
  readonly type: 'process';
  /** The binary and its arguments. */
  readonly command: readonly string[];
  readonly cwd: string | null;
  readonly env: Readonly<Record<string, string>>;
  /** Name or number; by default the agent's own user. */
  readonly user: string | null;
  readonly stop_signal: 'SIGTERM' | 'SIGINT';
  readonly restart_delay_ms: number;
  /** Start the node with the agent, unless an operator has stopped it. */
  readonly autostart: boolean;
}
