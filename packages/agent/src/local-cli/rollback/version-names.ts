import type { AttemptRecord } from '../../upgrade/record/attempt-record.ts';
import { payloadOf } from './rollback-request.ts';

/**
 * Maps checksums to version names, using this host's attempts: what an attempt installed is its target version, and
 * what it found is its source version. The newest attempt wins.
 * @param records newest first
 */
export function versionNames(records: readonly AttemptRecord[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const name = (checksum: string | null | undefined, version: string) => {
    if (checksum && version !== '' && version !== 'unknown' && !names.has(checksum)) names.set(checksum, version);
  };
  for (const record of records) {
    const { artifact, sourceVersion, targetVersion } = payloadOf(record);
    const member = artifact?.member ?? '';
    name(record.progress.installedChecksum ?? (member === '' ? artifact?.checksum : null), targetVersion);
    name(record.before.installedChecksum, sourceVersion);
  }
  return names;
}
