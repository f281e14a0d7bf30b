import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { hookStepName, isDrainHook, rollbackHooks, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { type AttemptRecord, payloadOf } from '../../upgrade/record/attempt-record.ts';
import { recordedRequest } from '../../upgrade/record/upgrade-request.ts';

export interface UndoHooks {
  /** In order. They may be repeated, because no interruption must reverse a local rollback. */
  readonly hooks: readonly VendorHook[];
  /** The hooks whose changes remain. */
  readonly lasting: readonly VendorHook[];
}

/**
 * The hooks of a return to the state before `undone`, by the rule of a rollout's rollback. If it goes back over several
 * upgrades, only the last one's are undone, because an undo needs the binary of its own upgrade.
 * @param records newest first
 */
export function undoHooks(records: readonly AttemptRecord[], undone: AttemptRecord): UndoHooks {
  const draining = hooksInEffect(undone).filter(({ drains }) => drains);
  const [last = draining, ...earlier] = inEffectSince(records, undone).map(hooksInEffect);
  const hooks = rollbackHooks(last, AGENT_CAPABILITIES).map((hook) => ({
    ...hook,
    repeatable: hook.repeatable || hook.at !== 'on_error',
  }));
  const lasting = [...last.filter(({ undo }) => undo === null), ...earlier.flat()];
  return { hooks, lasting: lasting.filter(({ at, drains }) => !drains && at !== 'duty' && at !== 'on_error') };
}

/** Newest first. A rollback cancels out with the attempts that it went back over. */
function inEffectSince(records: readonly AttemptRecord[], since: AttemptRecord): AttemptRecord[] {
  const found: AttemptRecord[] = [];
  let beforeMs = Number.POSITIVE_INFINITY;
  for (const record of records) {
    const { outcome, createdAtMs } = record;
    if (outcome !== 'completed' || createdAtMs < since.createdAtMs || createdAtMs >= beforeMs) continue;
    const undoes = record.undoes ?? payloadOf(record).undoesAttemptId;
    const target = records.find(({ attemptId }) => attemptId === undoes);
    if (target !== undefined && target.createdAtMs >= since.createdAtMs) beforeMs = target.createdAtMs;
    else found.push(record);
  }
  return found;
}

/** Leaves out the hooks that never ran, such as `after_health` before the confirmation. */
function hooksInEffect(record: AttemptRecord): VendorHook[] {
  const { hooks } = recordedRequest(record);
  const ran = record.progress.steps.filter(({ state }) => state === 'executed').map(({ name }) => name);
  return hooks
    .map((hook) => ({ ...hook, drains: isDrainHook(hook, hooks) }))
    .filter((hook) => hook.drains || hook.at === 'on_error' || ran.includes(hookStepName(hook)));
}
