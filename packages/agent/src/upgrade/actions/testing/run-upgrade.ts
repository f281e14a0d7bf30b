import type { RuntimeAdapter, WantedArtifact } from '../../../runtime/runtime-adapter.ts';
import type { ActionBudgets } from '../../action.ts';
import { UPGRADE_ACTIONS } from '../../action-list.ts';
import { type AttemptFailure, newProgress } from '../../attempt-progress.ts';
import { findBeforeState } from '../../begin-attempt.ts';
import { type ExecutionOutcome, execute } from '../../executor.ts';
import { DEFAULT_BUDGETS } from '../../upgrade-request.ts';

/** Runs one upgrade of a binary, including any undo, without keeping a record. */
export async function runUpgrade(
  runtime: RuntimeAdapter,
  artifact: WantedArtifact,
  backupDir: string,
  changes: Partial<ActionBudgets> = {},
): Promise<{ outcome: ExecutionOutcome; failure: AttemptFailure | null }> {
  const budgets = { ...DEFAULT_BUDGETS, ...changes };
  const progress = newProgress();
  const nothing = async (): Promise<void> => undefined;
  const outcome = await execute({
    actions: UPGRADE_ACTIONS,
    params: {
      runtime,
      artifact,
      configFiles: [],
      driftPolicy: 'fail',
      driftReporting: { showDiff: false, lastWritten: async () => null, tell: nothing },
      backupDir,
      earlierBackupDirs: [],
      budgets,
      before: await findBeforeState(runtime, budgets.stableMs),
    },
    progress,
    save: nothing,
    onSaveFailed: nothing,
    beforeUndo: nothing,
    onProgress: nothing,
    faultPoint: nothing,
    now: Date.now,
  });
  return { outcome, failure: progress.failure };
}
