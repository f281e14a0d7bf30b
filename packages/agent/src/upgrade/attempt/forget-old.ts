import { backupHomeOf, backupRoot } from '../../runtime/backup/backup-root.ts';
import type { Component } from '../executor/component.ts';
import { neededBackups, pruneBackups } from '../record/backup-retention.ts';
import { backupDirOf, type RunEnvironment } from './attempt-run.ts';

/** Prunes old backups and records, except those needed by an open attempt, a rollback or the last good version. */
export async function forgetOld({ store, log }: RunEnvironment, component: Component): Promise<void> {
  const records = (await store.list()).filter(({ binaryName }) => binaryName === component.binaryName);
  const protectedDirs = new Set(neededBackups(records).map((attemptId) => backupDirOf(component, attemptId)));
  const { removed, stayed } = await pruneBackups(backupRoot(backupHomeOf(component)), protectedDirs, component.runtime);
  if (removed.length > 0) log.info({ removed }, 'old backups were removed');
  for (const { dir, error } of stayed) log.warn({ err: error, dir }, 'an old backup could not be removed yet');
  await store.prune(component.binaryName);
}
