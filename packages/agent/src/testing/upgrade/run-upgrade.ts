import type { RuntimeAdapter, WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { findBeforeState } from '../../upgrade/attempt/begin-attempt.ts';
import type { ActionBudgets } from '../../upgrade/executor/action.ts';
import { type AttemptFailure, newProgress } from '../../upgrade/executor/attempt-progress.ts';
import { type ExecutionOutcome, execute } from '../../upgrade/executor/executor.ts';
import { DEFAULT_BUDGETS } from '../../upgrade/record/upgrade-request.ts';
import { servicesInMemory } from '../fake/service-in-memory.ts';
import { UPGRADE_ACTIONS } from './upgrade-actions.ts';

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
  const service = servicesInMemory()(runtime);
  const outcome = await execute({
    actions: UPGRADE_ACTIONS,
    params: {
      runtime,
      service,
      purpose: 'upgrade',
      ifDown: 'refuse',
      artifact,
      configFiles: [],
      driftPolicy: 'fail',
      driftReporting: { showDiff: false, lastWritten: async () => null, report: nothing },
      backupDir,
      earlierBackupDirs: [],
      budgets,
      before: await findBeforeState(service, budgets.stableMs),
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
