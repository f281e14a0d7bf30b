import { join } from 'node:path';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import { reserveServiceFiles } from '../backup/reserve-files.ts';
import type { HookRunner } from '../contract/hook-contract.ts';
import type { RuntimeAdapter, RuntimeStatus, StartOptions } from '../contract/runtime-adapter.ts';
import { FileAdapter } from '../files/file-adapter.ts';
import type { ProcessRuntimeConfig } from './process-config.ts';
import { ProcessHooks } from './process-hooks.ts';
import { ProcessService } from './process-service.ts';
import { supervisorCommand } from './supervisor-command.ts';

const LOG_MAX_BYTES = 64 * 1024 * 1024;

/** A component that runs as a plain process, from the agent's configuration. */
export interface ProcessComponent {
  readonly binaryName: string;
  readonly installPath: string;
  readonly releasesDir?: string | null;
  readonly configRoots: readonly string[];
  readonly allowHttpHosts: readonly string[];
  readonly signedBy?: readonly string[] | undefined;
  readonly runtime: ProcessRuntimeConfig;
  readonly stateDir: string;
  readonly dataDir: string;
  readonly hookPrograms?: readonly string[];
}

/** Manages a binary, its configs and the built-in supervisor that runs it. See `RuntimeAdapter`. */
export class ProcessAdapter extends FileAdapter implements RuntimeAdapter {
  readonly runtimeType = 'process';
  readonly hooks: HookRunner;
  readonly #service: ProcessService;
  readonly #folder: string;

  /** @param parts `supervisorCommand` defaults to the agent's own */
  constructor(
    component: ProcessComponent,
    parts: {
      readonly hashes: FileHashes;
      readonly supervisorCommand?: readonly [program: string, ...args: string[]];
    },
  ) {
    super({ ...component, hashes: parts.hashes });
    const { binaryName, runtime, stateDir } = component;
    this.hooks = new ProcessHooks({ ...runtime, ...component, hookPrograms: component.hookPrograms ?? [] });
    this.#folder = join(stateDir, 'process', binaryName);
    this.#service = new ProcessService({
      folder: this.#folder,
      name: binaryName,
      nodeFiles: component,
      autostart: runtime.autostart,
      hashes: parts.hashes,
      supervisorCommand: parts.supervisorCommand ?? supervisorCommand(),
      spec: {
        command: runtime.command,
        cwd: runtime.cwd,
        env: runtime.env,
        user: runtime.user,
        stopSignal: runtime.stop_signal,
        restartDelayMs: runtime.restart_delay_ms,
        logMaxBytes: LOG_MAX_BYTES,
      },
    });
  }

  serviceName(): string {
    return this.#service.name;
  }

  prepare(): Promise<void> {
    return this.#service.prepare();
  }

  override requireReady(): Promise<void> {
    return this.#service.requireReady();
  }

  leave(): Promise<void> {
    return this.#service.leave();
  }

  async status(): Promise<RuntimeStatus> {
    return this.#service.status(await this.installedChecksum());
  }

  protected override async serviceProcess(): Promise<number | null> {
    return (await this.status()).mainPid;
  }

  protected override reserveForService(reserve: ReserveBuilder): Promise<void> {
    return reserveServiceFiles(reserve, this.#folder);
  }

  start(options: StartOptions): Promise<void> {
    return this.#service.start(options);
  }

  stop(signal: AbortSignal): Promise<void> {
    return this.#service.stop(signal);
  }

  waitUntilGone(signal: AbortSignal): Promise<void> {
    return this.#service.waitUntilGone(signal);
  }

  hold(): Promise<void> {
    return this.#service.hold();
  }

  release(): Promise<void> {
    return this.#service.release();
  }

  /** Nothing to reload: the supervisor reads its spec before each start. */
  async reloadDaemon(): Promise<void> {
    return;
  }

  /** Nothing to clean up: a rollback needs only the backup, which the attempt store prunes. */
  async confirm(): Promise<void> {
    return;
  }

  logTail(maxLines: number): Promise<string[]> {
    return this.#service.logTail(maxLines);
  }

  /** Stops the node and its supervisor, at the end of a demo or a test. */
  shutDown(signal: AbortSignal): Promise<void> {
    return this.#service.shutDown(signal);
  }
}
