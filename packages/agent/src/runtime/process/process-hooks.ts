import { setTimeout as sleep } from 'node:timers/promises';
import { sendSignal } from '../../host/process-table.ts';
import { type CommandEnd, plainEnvironment, runCommand } from '../../host/run-command.ts';
import type { HookCall, HookRunner } from '../contract/hook-contract.ts';
import { type HookPaths, requireAllowed, withPaths } from '../contract/hook-runner.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { systemUser } from '../service/service-identity.ts';
import type { ProcessRuntimeConfig } from './service-files.ts';
import { processesMarked } from './service-processes.ts';

/** An environment variable that identifies a hook's process and all its descendants. */
const MARK = 'HOODCLOUD_HOOK';
const END_MS = 5_000;
const POLL_MS = 20;

export interface ProcessHookSettings extends HookPaths, Pick<ProcessRuntimeConfig, 'cwd' | 'env' | 'user'> {
  readonly binaryName: string;
}

/** Runs hooks with the node's user, working directory and environment. This runtime has no sandbox. */
export class ProcessHooks implements HookRunner {
  readonly #settings: ProcessHookSettings;

  constructor(settings: ProcessHookSettings) {
    this.#settings = settings;
  }

  check(command: readonly string[]): void {
    requireAllowed(command, this.#settings);
  }

  async run({ name, command, timeoutMs }: HookCall, signal: AbortSignal): Promise<CommandEnd> {
    const { cwd, env, user, dataDir } = this.#settings;
    const [program = '', ...args] = withPaths(command, this.#settings);
    const account = user === null ? null : systemUser(user);
    const end = await runCommand(
      {
        program,
        args,
        env: { ...plainEnvironment(), ...env, [MARK]: this.#mark(name) },
        cwd: cwd ?? dataDir,
        ...(account && { uid: account.uid, gid: account.gid }),
        timeoutMs,
      },
      signal,
    );
    await this.end(name); // kill descendants that left the hook's process group
    return end;
  }

  async end(name: string): Promise<void> {
    const patience = AbortSignal.timeout(END_MS);
    for (;;) {
      const left = (await processesMarked(`${MARK}=${this.#mark(name)}`)).map(({ pid }) => pid);
      if (left.length === 0) return;
      for (const pid of left) sendSignal(pid, 'SIGKILL');
      if (patience.aborted)
        throw new RuntimeError('hook_still_running', `process ${left.join(', ')} could not be killed`);
      await sleep(POLL_MS);
    }
  }

  #mark(name: string): string {
    return `${this.#settings.binaryName}:${name}`;
  }
}
