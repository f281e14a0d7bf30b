import { renameSync, unlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { AgentError } from '../errors/agent-error.ts';
import { removeFolderIfEmpty, syncFolder } from '../host/atomic-file.ts';
import { areWritable, isDiskFull } from '../host/host-error.ts';
import type { CheckpointFacts, CheckpointRecord, CheckpointRecords } from './checkpoint-records.ts';
import { filesBeingWritten, writersOfData } from './open-files.ts';
import { inDirectories, inDirectory, lstatIfThere, mirrorDirectory, removeTree } from './pinned-directory.ts';
import { storeOf } from './saved-tree.ts';
import { filesOf, forEachFile, type Survey, surveyData, surveyTree, type Volume } from './survey.ts';

// A restore moves files one by one, never a directory. So a key inside the data is not touched even for a moment, and
// mount points stay where they are. Each function can be repeated with a new survey after a crash.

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
  const hasMoved =
    roots.some((root) => !record.volumes.some((volume) => volume.root === root)) ||
    record.volumes.some(({ root, files }) => files > 0 && !roots.includes(root));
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

/** Moves the surveyed files to the same paths below `target`, durably. A file that is there already wins. */
async function moveFiles({ root, directories }: Volume, target: string): Promise<void> {
  for (const { path, stats, files } of directories) {
    const destination = join(target, path);
    if (path !== '' || !lstatIfThere(destination)) await mirrorDirectory(destination, stats);
    await inDirectories(join(root, path), destination, (from, to) =>
      forEachFile(files, ({ name }) => lstatIfThere(`${to}/${name}`) || renameSync(`${from}/${name}`, `${to}/${name}`)),
    );
  }
  for (const { path } of directories) await Promise.all([root, target].map((side) => syncFolder(join(side, path))));
}

/** Deletes those of the surveyed files that are still there. */
async function deleteFiles({ root, directories }: Volume): Promise<void> {
  for (const { path, files } of directories) {
    await inDirectory(join(root, path), async (pinned) => {
      await forEachFile(files, ({ name }) => lstatIfThere(`${pinned}/${name}`) && unlinkSync(`${pinned}/${name}`));
      await syncFolder(pinned);
    });
  }
}

/** Removes the emptied directories that `wanted` does not have. The others keep their ACLs and labels. */
async function removeDirectories({ root, directories }: Volume, wanted: Volume): Promise<void> {
  const stay = new Set(['', ...wanted.directories.map(({ path }) => path)]);
  for (const { path, isCovered } of directories.toReversed()) {
    if (!isCovered || stay.has(path)) continue;
    await inDirectory(dirname(join(root, path)), async (parent) => {
      await removeFolderIfEmpty(`${parent}/${basename(path)}`);
      await syncFolder(parent);
    });
  }
}
