import { knownChecksum, type RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import { type AttemptRecord, payloadOf, undoneLocally } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';
import { recordedRequest } from '../record/upgrade-request.ts';

/** Completes an attempt without a step if another one has done its work, so that the node is not restarted for nothing. */
export async function completeIfDone(
  store: AttemptStore,
  record: AttemptRecord,
  runtime: RuntimeAdapter,
): Promise<void> {
  const { before, progress } = record;
  if (progress.steps.length > 0 || record.restart) return;
  const wanted = knownChecksum(recordedRequest(record).artifact);
  // A node that has crashed since may need the checkpoint after all.
  const isThere =
    !before.crashed && before.installedChecksum === wanted && (before.runningChecksum ?? wanted) === wanted;
  if (!isThere) return;
  const records = await store.list();
  if (!isDoneLocally(records, record) && !(await isDoneBySibling(records, record, runtime))) return;
  progress.installedChecksum = wanted;
  record.outcome = 'completed';
}

/** A second rollback would also restore a checkpoint that the operator has declined on the host. */
function isDoneLocally(records: readonly AttemptRecord[], record: AttemptRecord): boolean {
  const { undoesAttemptId } = payloadOf(record);
  return undoesAttemptId !== '' && undoneLocally(records, undoesAttemptId) !== undefined;
}

/** Components that share a binary change together, and a group that goes host by host still sends each a command. */
async function isDoneBySibling(
  records: readonly AttemptRecord[],
  record: AttemptRecord,
  runtime: RuntimeAdapter,
): Promise<boolean> {
  const { configFiles, hooks, artifact, checkpoint } = recordedRequest(record);
  const { undoesAttemptId } = payloadOf(record);
  const undone = records.find(({ attemptId }) => attemptId === undoesAttemptId);
  const hasOwnWork =
    [...configFiles, ...hooks, ...(artifact.files ?? [])].length > 0 ||
    checkpoint !== null ||
    (undoesAttemptId !== '' && undone?.progress.steps.length !== 0);
  const [latest] = records.filter(({ progress }) => progress.steps.length > 0);
  const followsSibling =
    latest?.outcome === 'completed' &&
    latest.binaryName !== record.binaryName &&
    latest.progress.installedChecksum === record.before.runningChecksum;
  return followsSibling && !hasOwnWork && (await runtime.status()).companions !== undefined;
}
