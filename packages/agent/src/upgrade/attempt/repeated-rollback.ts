import { knownChecksum } from '../../runtime/contract/runtime-adapter.ts';
import { type AttemptRecord, payloadOf, undoneLocally } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';
import { recordedRequest } from '../record/upgrade-request.ts';

/**
 * Completes a rollback from the control plane without a step if an operator has already made it on the host. It would
 * restart the node again, and restore a checkpoint that the operator has declined.
 */
export async function completeIfDoneLocally(store: AttemptStore, record: AttemptRecord): Promise<void> {
  const { before, progress } = record;
  const { undoesAttemptId } = payloadOf(record);
  if (undoesAttemptId === '' || progress.steps.length > 0) return;
  const wanted = knownChecksum(recordedRequest(record).artifact);
  // A node that has crashed since may need the checkpoint after all.
  const isBack =
    !before.crashed && before.installedChecksum === wanted && (before.runningChecksum ?? wanted) === wanted;
  if (!isBack || undoneLocally(await store.list(), undoesAttemptId) === undefined) return;
  progress.installedChecksum = wanted;
  record.outcome = 'completed';
}
