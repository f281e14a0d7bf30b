import type { CommandEnd } from '../../host/run-command.ts';

/** A hook as the runtime receives it, with `{binary}` and `{data_dir}` not yet substituted. */
export interface HookCall {
  /** Unique in the attempt. */
  readonly name: string;
  readonly command: readonly string[];
  readonly timeoutMs: number;
}

/** Runs hooks with the node's own user, environment and sandbox. */
export interface HookRunner {
  /**
   * Checks that a command can run on this host, before anything is started.
   * @throws RuntimeError `hook_not_allowed` | `hooks_not_supported`
   */
  check(command: readonly string[]): void;
  /** Runs a hook and returns how it exited. It is killed with its children on timeout or when the signal aborts. */
  run(call: HookCall, signal: AbortSignal): Promise<CommandEnd>;
  /** Kills any processes of the hook that a crashed agent left running. Idempotent. */
  end(name: string): Promise<void>;
}
