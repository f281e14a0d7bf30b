import { join } from 'node:path';

/** A component's backups, one directory per attempt (spec "Backup Directory"). */
export function backupRoot(dataDir: string): string {
  return join(dataDir, '.upgrade-backup');
}

/** The directory that holds a component's `.upgrade-backup`. */
export function backupHomeOf(component: {
  readonly dataDir: string;
  readonly backupHome?: string | undefined;
}): string {
  return component.backupHome ?? component.dataDir;
}
