import { isDefinition, profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { Db } from '../../db/database.ts';
import { appendEvent } from '../../events/append-event.ts';
import { chainSubject } from '../chain-subject.ts';
import { deleteStoredFiles } from '../stored-files.ts';
import { usesOf } from './snapshot-loader.ts';
import { type StoredSnapshot, writeSnapshot } from './snapshot-store.ts';

export interface Removal {
  readonly chain: string;
  /** Null removes the whole chain. */
  readonly path: string | null;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/**
 * Removes stored files, and the snapshot's copies of files that were deleted from the source, in the caller's
 * transaction. The chain's nodes stay registered.
 * @param snapshot as just loaded
 * @returns the removed paths; empty when there was nothing to remove
 * @throws DomainError when a rollout needs the file, or the next load would bring it back
 */
export async function removeChainFiles(tx: Db, snapshot: StoredSnapshot, removal: Removal): Promise<string[]> {
  const { chain, path, actor, reason } = removal;
  const [use] = await usesOf(tx, [chain]);
  if (use?.active_manifests && (path === null || isDefinition(path))) {
    throw new DomainError('rollout_active', `A rollout or group is active on ${chain}: let it finish or cancel it.`);
  }
  const stored = await deleteStoredFiles(tx, chain, path === null ? null : [path]);
  const main = path ?? profilePath(chain);
  if (isInSource(snapshot, main) && (path === null || stored.length === 0)) {
    const message = `${main} is still in the config directory and would be loaded again: delete it there first.`;
    throw new DomainError('chain_file_in_source', message, { file: main });
  }
  const isRemoved = (other: string): boolean => (path === null || other === path) && !isInSource(snapshot, other);
  const files = new Map([...snapshot.files].filter(([other]) => !isRemoved(other)));
  const problems = snapshot.problems.filter((problem) => !isRemoved(problem.path));
  const removed = [...new Set([...stored, ...[...snapshot.files.keys()].filter(isRemoved)])].sort();
  if (!(await writeSnapshot(tx, chain, snapshot, { ...snapshot, files, problems }))) {
    throw new DomainError('chain_files_changed', `The files of ${chain} have just changed: check them and try again.`);
  }
  if (removed.length === 0) return removed;
  const data = { chain_profile_id: chain, files: removed, reason: reason ?? null };
  await appendEvent(tx, { kind: 'chain_removed', ...chainSubject(chain), actor, data });
  return removed;
}

/** A source that cannot be read may be gone for good, so its files can be removed. */
function isInSource({ files, problems, sourceError }: StoredSnapshot, path: string): boolean {
  if (sourceError !== null) return false;
  const problem = problems.find((one) => one.path === path);
  return problem ? problem.kind !== 'missing' : files.get(path)?.origin === 'source';
}
