import { dirname, join } from 'node:path';
import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { isDiskTrouble } from '../../host/host-error.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { writePrivateFile } from '../../host/record-file.ts';
import { type CommandEnd, lastWords } from '../../host/run-command.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { ensureStopped } from './stop-conditions.ts';

/**
 * Wraps a hook as an action. A `before_stop` hook runs while the node is up. An `after_install` hook and its undo run
 * with the node stopped and held, and with the new binary and configs installed.
 */
export function vendorHookAction(hook: VendorHook): UpgradeAction {
  const needsStop = hook.at === 'after_install' || hook.at === 'before_install';
  return {
    name: hookStepName(hook),
    timeoutMs: () => hook.timeoutMs + HOOK_END_MS,
    isAlreadyDone: async () => false, // the agent cannot know what a hook's result looks like
    runsOnce: !hook.repeatable,
    execute: async (params) => {
      const { runtime, inDoubt } = params;
      if (inDoubt) await runtime.hooks.end(hook.name); // it may have outlived the agent that started it
      // The agent cannot know what an interrupted hook left half done, so it does not repeat it by default.
      if (inDoubt && !hook.repeatable) throw interrupted(hook);
      if (needsStop) await ensureStopped(params);
      await runVendorCommand(hook, hook.command, params, 'step');
    },
    compensate: async (params) => {
      await params.runtime.hooks.end(hook.name);
      if (hook.undo === null) return; // acknowledged when the rollout was created
      if (needsStop) await ensureStopped(params);
      await runVendorCommand(hook, hook.undo, params, 'undo');
    },
  };
}

/** The name of the file in the attempt's backup that stores a hook's output. */
export function hookLogName(stepName: string, kind: 'step' | 'undo'): string {
  return `${stepName.replace(':', '-')}${kind === 'undo' ? '-undo' : ''}.log`;
}

/** The parts of an attempt that a hook needs. */
export type VendorRun = Pick<ActionParams, 'runtime' | 'backupDir' | 'signal' | 'onProgress'>;

/**
 * Runs a hook's command or its undo, and stores the output with the backup.
 * @throws AgentError `hook_failed` with the last line of the output
 */
export async function runVendorCommand(
  hook: VendorHook,
  command: readonly string[],
  { runtime, backupDir, signal, onProgress }: VendorRun,
  kind: 'step' | 'undo',
): Promise<void> {
  const { name, timeoutMs } = hook;
  onProgress(0, command.join(' '));
  const end = await runtime.hooks.run({ name, command, timeoutMs }, signal);
  const file = join(backupDir, hookLogName(hookStepName(hook), kind));
  await keepWords(file, command, end).catch((error: unknown) => {
    if (kind === 'step' || !isDiskTrouble(error)) throw error; // a lost log must not stop a rollback
  });
  // A requested rollback runs the undo of a hook as its step.
  const isOriginal = kind === (hook.inRollback && hook.drains === false ? 'undo' : 'step');
  const accepted = [0, ...(isOriginal ? (hook.acceptedExitCodes ?? []) : [])];
  if (end.code !== null && accepted.includes(end.code) && end.killedBy === null && !end.timedOut) return;
  const what = isOriginal ? `the hook ${name}` : `the undo of the hook ${name}`;
  throw new AgentError('hook_failed', `${what} (${command.join(' ')}) ${howItEnded(end, timeoutMs)}; see ${file}`);
}

/** Stores a hook's output with the attempt's backup. */
export async function keepWords(file: string, command: readonly string[], { output }: CommandEnd): Promise<void> {
  await makeListable(dirname(file));
  await writePrivateFile(file, `${command.join(' ')}\n${output}\n`);
}

/** Describes how a command exited, with its last line of output. */
export function howItEnded({ code, killedBy, timedOut, output }: CommandEnd, timeoutMs: number): string {
  if (timedOut) return `timed out after ${timeoutMs / 1000} s${lastWords(output)}`;
  if (killedBy !== null) return `was killed by ${killedBy}${lastWords(output)}`;
  return `exited with status ${code}${lastWords(output)}`;
}

function interrupted({ name }: VendorHook): AgentError {
  return new AgentError(
    'hook_interrupted',
    `the agent exited while the hook ${name} was running, and the hook is not marked repeatable: check what it left behind, then upgrade again`,
  );
}
