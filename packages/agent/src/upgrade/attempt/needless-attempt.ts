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
  // A node that has crashed since may need the checkpoint after all.
  const { crashed, installedChecksum: installed, runningChecksum: running } = before;
  if (crashed || installed === null || (running ?? installed) !== installed) return;
  const records = await store.list();
  const isWanted = installed === knownChecksum(recordedRequest(record).artifact);
  const isDone =
    wasStartedByHand(records, record) ||
    (isWanted && (isDoneLocally(records, record) || (await isDoneBySibling(records, record, runtime))));
  if (!isDone) return;
  progress.installedChecksum = installed;
  record.outcome = 'completed';
}

/** A second rollback would also restore a checkpoint that the operator has declined on the host. */
function isDoneLocally(records: readonly AttemptRecord[], record: AttemptRecord): boolean {
  const { undoesAttemptId } = payloadOf(record);
  return undoesAttemptId !== '' && undoneLocally(records, undoesAttemptId) !== undefined;
}

/** The retry of a swap whose release has stayed installed, and runs by now. */
function wasStartedByHand(records: readonly AttemptRecord[], record: AttemptRecord): boolean {
  const latest = records.find(
    ({ binaryName, progress }) => binaryName === record.binaryName && progress.steps.length > 0,
  );
  if (!latest?.progress.keepsRelease || record.before.runningChecksum !== latest.progress.installedChecksum)
    return false;
  const changes = (one: AttemptRecord): string => {
    const { artifact, configFiles, hooks } = recordedRequest(one);
    return JSON.stringify([artifact.checksum, artifact.member, configFiles, hooks]);
  };
  return changes(latest) === changes(record);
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
