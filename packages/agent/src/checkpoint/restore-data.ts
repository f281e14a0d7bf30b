import { join } from 'node:path';
import { AgentError } from '../errors/agent-error.ts';
import { areWritable, isDiskFull } from '../host/disk-trouble.ts';
import type { CheckpointFacts, CheckpointRecord, CheckpointRecords } from './checkpoint-records.ts';
import { deleteFiles, moveFiles, removeDirectories } from './move-files.ts';
import { filesBeingWritten, writersOfData } from './open-files.ts';
import { removeTree } from './pinned-directory.ts';
import { storeOf } from './saved-tree.ts';
import { filesOf, type Survey, surveyData, surveyTree, type Volume } from './survey.ts';

type Slot = 'saved' | 'replaced';

export function totalsOf(root: string, volume: Volume): CheckpointFacts['volumes'][number] {
  const files = filesOf(volume);
  return { root, files: files.length, bytes: files.reduce((sum, { size, isTable }) => sum + (isTable ? 0 : size), 0) };
}

/** Why a ready checkpoint must not be restored; null if it is intact. It reads no contents. */
export async function damageOf(record: CheckpointRecord): Promise<string | null> {
  for (const { root, files, bytes } of record.volumes) {
    const saved = await surveyTree(storeOf(root, record.attemptId, 'saved'));
    for (const directory of saved.directories) {
      // A write through the other name of a hard link shows here. A time in the future was set, not written.
      const changed = directory.files.find(({ mtimeMs, ctimeMs }) => mtimeMs > record.takenAtMs && mtimeMs <= ctimeMs);
      if (changed) return `${join(saved.root, directory.path, changed.name)} was changed after it was saved`;
    }
    const found = totalsOf(root, saved);
    if (found.files !== files || found.bytes !== bytes) return `${saved.root} no longer holds what was saved`;
  }
  const roots = (await surveyData(record.scope)).volumes.map(({ root }) => root);
  const hasMoved = roots.length !== record.volumes.length || record.volumes.some(({ root }) => !roots.includes(root));
  return hasMoved ? `the mounts or symlinks in ${record.scope.dataDir} have changed since it was taken` : null;
}

/** @throws AgentError if a process writes to the data although the node is stopped */
export async function requireNoWriter(survey: Survey, pids?: readonly number[]): Promise<void> {
  const [writer] = writersOfData(await filesBeingWritten(pids), survey);
  if (writer === undefined) return;
  throw new AgentError(
    'fence_violated',
    `process ${writer.pid} still writes to ${writer.path} while the node is stopped`,
  );
}

/** Completes a restore or its reversal from the recorded state. In any other state it does nothing. */
export async function finishMoves(records: CheckpointRecords, record: CheckpointRecord): Promise<CheckpointRecord> {
  switch (record.state) {
    case 'clearing':
      await clear(record, 'replaced');
      return finishMoves(records, await records.move(record, 'filling'));
    case 'filling':
      await fill(record, 'saved');
      return records.move(record, 'restored');
    case 'unfilling':
      await clear(record, 'saved');
      return finishMoves(records, await records.move(record, 'unclearing'));
    case 'unclearing':
      await fill(record, 'replaced');
      return records.move(await sealAgain(records, record), 'ready');
    default:
      return record;
  }
}

async function clear({ attemptId, scope, restoredBy }: CheckpointRecord, into: Slot): Promise<void> {
  for (const volume of (await surveyData(scope)).volumes) {
    const target = storeOf(volume.root, attemptId, into);
    // A migration that filled the disk must not keep the node down. A rollback may need its data again.
    const isExpendable = restoredBy === undefined;
    const isMoved = await moveFiles(volume, target).then(
      () => true,
      (error: unknown) => {
        if (!isExpendable || !isDiskFull(error)) throw error;
        return false;
      },
    );
    if (!isMoved || (isExpendable && !(await areWritable([volume.root])))) await removeTree(target);
    await deleteFiles(volume);
    await removeDirectories(
      volume,
      await surveyTree(storeOf(volume.root, attemptId, into === 'saved' ? 'replaced' : 'saved')),
    );
  }
}

async function fill({ attemptId, volumes }: CheckpointRecord, from: Slot): Promise<void> {
  for (const { root } of volumes) {
    const source = storeOf(root, attemptId, from);
    await moveFiles(await surveyTree(source), root);
    await removeTree(source);
  }
}

/** The old release has run on the restored data, which is as good a checkpoint as before. */
async function sealAgain(records: CheckpointRecords, record: CheckpointRecord): Promise<CheckpointRecord> {
  const volumes = await Promise.all(
    record.volumes.map(async ({ root }) => totalsOf(root, await surveyTree(storeOf(root, record.attemptId, 'saved')))),
  );
  const sealed = { ...record, volumes, takenAtMs: Date.now() + 1 };
  await records.write(sealed, sealed.state);
  return sealed;
}
