import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { describeError } from '../../errors/agent-error.ts';
import { runVendorCommand, type VendorRun } from '../actions/vendor-hook.ts';
import type { AttemptProgress, StepEntry } from '../executor/attempt-progress.ts';
import { withinBudget } from '../executor/time-limit.ts';

/** The parts of an execution that `on_error` hooks need. */
export interface ErrorSteps {
  readonly hooks: readonly VendorHook[];
  readonly progress: AttemptProgress;
  readonly run: Omit<VendorRun, 'signal' | 'onProgress'>;
  /** Saves the record durably. Must not reject, because a failed write must not block the undo. */
  readonly save: () => Promise<void>;
  readonly onProgress: (step: StepEntry['name'], note: string) => void;
  readonly faultPoint: (name: string) => Promise<void>;
  readonly now: () => number;
}

/**
 * Runs the `on_error` hooks before the undo, in order and once per attempt. A failing hook is recorded with its step,
 * and stops neither the other hooks nor the undo.
 */
export async function runErrorSteps(steps: ErrorSteps): Promise<void> {
  for (const hook of steps.hooks.filter(({ at }) => at === 'on_error')) await runOnce(steps, hook);
}

async function runOnce(steps: ErrorSteps, hook: VendorHook): Promise<void> {
  const { progress, now, save, faultPoint } = steps;
  const name = hookStepName(hook);
  const found = progress.steps.find((step) => step.name === name);
  if (found !== undefined && found.state !== 'intended') return;
  const entry: StepEntry = found ?? { name, state: 'intended', startedAtMs: now(), durationMs: 0, errorMessage: null };
  if (found === undefined) progress.steps.push(entry);
  await save();
  await faultPoint(`before:${name}`);
  try {
    await perform(steps, hook, found !== undefined);
    entry.state = 'executed';
  } catch (error) {
    // No error from a hook or its runner may keep the node down.
    Object.assign(entry, { state: 'failed', errorMessage: describeError(error).message });
  }
  entry.durationMs = now() - entry.startedAtMs;
  await save();
  await faultPoint(`after:${name}`);
}

/** @param inDoubt an agent died while it ran */
async function perform({ run, onProgress, faultPoint }: ErrorSteps, hook: VendorHook, inDoubt: boolean): Promise<void> {
  const name = hookStepName(hook);
  await withinBudget(name, hook.timeoutMs + HOOK_END_MS, async (signal) => {
    if (inDoubt) await run.runtime.hooks.end(hook.name);
    if (inDoubt && !hook.repeatable)
      throw new Error(`the agent exited while ${name} was running, and the hook is not marked repeatable`);
    void faultPoint(`during:${name}`);
    const report = (_: number, note: string) => onProgress(name, note);
    await runVendorCommand(hook, hook.command, { ...run, signal, onProgress: report }, 'step');
  });
}
