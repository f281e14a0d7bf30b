/** A backup could not be written or restored. The message says why. */
export class BackupError extends Error {
  readonly code = 'BACKUP';
}
