import type { HookRunner } from './hook-contract.ts';
import { RuntimeError } from './runtime-adapter.ts';

/** What only the host knows of a component. */
export interface HookPaths {
  readonly installPath: string;
  readonly dataDir: string;
  /** Binaries that the operator allows hooks to run, in addition to the node's own. */
  readonly hookPrograms: readonly string[];
}

/** Substitutes this host's paths into the command. */
export function withPaths(command: readonly string[], { installPath, dataDir }: HookPaths): string[] {
  return command.map((word) => word.replaceAll('{binary}', installPath).replaceAll('{data_dir}', dataDir));
}

/** The control plane cannot choose what runs: only the node's binary and those in `hook_programs` are allowed. */
export function requireAllowed([program = '']: readonly string[], { hookPrograms }: HookPaths): void {
  if (program === '{binary}' || hookPrograms.includes(program)) return;
  throw new RuntimeError(
    'hook_not_allowed',
    `the hook runs ${program}, which this host doesn't allow: list it in hook_programs of the agent's configuration, or make the hook run {binary}`,
  );
}

/** A runner for runtimes without hooks. It refuses them before anything is started. */
export function noHooks(sentence: string): HookRunner {
  const refuse = (): never => {
    throw new RuntimeError('hooks_not_supported', sentence);
  };
  return { check: refuse, run: async () => refuse(), end: async () => undefined };
}
