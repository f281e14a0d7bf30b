import { join } from 'node:path';

/** A component's backups, one directory per attempt (spec "Backup Directory"). */
export function backupRoot(dataDir: string): string {
  return join(dataDir, '.upgrade-backup');
}
