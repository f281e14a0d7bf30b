import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import { runVendorCommand } from '../actions/vendor-hook.ts';
import type { UpgradeAction } from '../executor/action.ts';
import type { StepEntry } from '../executor/attempt-progress.ts';
import type { Execution } from '../executor/executor.ts';
import { withinBudget } from '../executor/time-limit.ts';
import { type AttemptRecord, payloadOf, undoneLocally } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';

/**
 * Runs the `on_error` hooks before the undo, in order and once per attempt. A failing hook is recorded with its step,
 * and stops neither the other hooks nor the undo.
 */
export async function runErrorSteps(execution: Execution, hooks: readonly VendorHook[]): Promise<void> {
  for (const hook of hooks.filter(({ at }) => at === 'on_error')) await runOnce(execution, hook);
}

async function runOnce(execution: Execution, hook: VendorHook): Promise<void> {
  const { progress, now, faultPoint } = execution;
  const save = (): Promise<void> => execution.save().catch(execution.onSaveFailed);
  const name = hookStepName(hook);
  const found = progress.steps.find((step) => step.name === name);
  if (found !== undefined && found.state !== 'intended') return;
  const entry: StepEntry = found ?? { name, state: 'intended', startedAtMs: now(), durationMs: 0, errorMessage: null };
  if (found === undefined) progress.steps.push(entry);
  await save();
  await faultPoint(`before:${name}`);
  try {
    await perform(execution, hook, found !== undefined);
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
async function perform(execution: Execution, hook: VendorHook, inDoubt: boolean): Promise<void> {
  const { params: run, actions, onProgress, faultPoint } = execution;
  const name = hookStepName(hook);
  await withinBudget(name, hook.timeoutMs + HOOK_END_MS, async (signal) => {
    if (inDoubt) await run.runtime.hooks.end(hook.name);
    if (inDoubt && !hook.repeatable)
      throw new Error(`the agent exited while ${name} was running, and the hook is not marked repeatable`);
    void faultPoint(`during:${name}`);
    const report = (_: number, note: string) =>
      onProgress({ actionIndex: actions.length, action: name, progressPct: 0, phase: 'ROLLBACKING', note });
    await runVendorCommand(hook, hook.command, { ...run, signal, onProgress: report }, 'step');
  });
}

/** Adapts a hook of a requested or local rollback. Any other action stays as it is. */
export function inRollback(
  action: UpgradeAction,
  hooks: readonly VendorHook[],
  record: AttemptRecord,
  store: AttemptStore,
): UpgradeAction {
  const hook = hooks.find((one) => one.inRollback && hookStepName(one) === action.name);
  if (hook === undefined) return action;
  // A hook that talks to a crashed node fails, and an operator on the host may have no network.
  const mayFail = hook.at === 'before_stop' && (record.undoes !== undefined || record.before.crashed === true);
  return {
    ...action,
    isAlreadyDone: async () => !hook.drains && (await wasUndone(record, store)),
    execute: async (params) => {
      try {
        params.runtime.hooks.check(hook.command);
        await action.execute(params);
      } catch (error) {
        if (!mayFail) throw error;
        params.onProgress(0, `going on although ${describeError(error).message}`);
      }
    },
    compensate: async (params) => {
      if (hook.at === 'before_install' && record.progress.failure?.action === action.name) {
        const why = `the data may be half migrated, so ${hook.name} is not repeated and the node stays stopped`;
        throw new AgentError('hook_failed', why);
      }
      await action.compensate(params);
    },
  };
}

/** After an earlier rollback or undo, the old version has run on the data, and the binary that an undo needs is gone. */
async function wasUndone(record: AttemptRecord, store: AttemptStore): Promise<boolean> {
  const upgrade = payloadOf(record).undoesAttemptId;
  // A local rollback is planned from these records, and has only the hooks that are still in effect.
  if (upgrade === '' || record.undoes !== undefined) return false;
  const records = await store.list();
  return records.some((other) =>
    other.attemptId === upgrade
      ? other.outcome === 'rolled_back'
      : other.outcome === 'completed' &&
        payloadOf(other).undoesAttemptId === upgrade &&
        other.progress.steps.length > 0 &&
        !undoneLocally(records, other.attemptId),
  );
}
