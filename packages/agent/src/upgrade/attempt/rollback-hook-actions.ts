import { fromJson } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import type { UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';

/** Adapts the hooks of a requested or local rollback. Any other action stays as it is. */
export function inRollback(
  actions: readonly UpgradeAction[],
  hooks: readonly VendorHook[],
  record: AttemptRecord,
  store: AttemptStore,
): readonly UpgradeAction[] {
  return actions.map((action) => {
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
  });
}

/** After an earlier rollback or undo, the old version has run on the data, and the binary that an undo needs is gone. */
async function wasUndone(record: AttemptRecord, store: AttemptStore): Promise<boolean> {
  const upgrade = undoneBy(record);
  if (upgrade === '') return false;
  return (await store.list()).some((other) =>
    other.attemptId === upgrade
      ? other.outcome === 'rolled_back'
      : other.outcome === 'completed' && undoneBy(other) === upgrade,
  );
}

function undoneBy({ payload }: AttemptRecord): string {
  return fromJson(UpgradePayloadSchema, payload).undoesAttemptId;
}
