import type { CommandResult } from '@hoodcloud/contracts/wire/agent-v1';
import { checksumOf } from '../../host/file-hash.ts';
import { CONFIG_JOURNAL } from '../actions/edited-configs.ts';
import type { AttemptStore } from '../record/attempt-store.ts';
import { type RequestedConfigFile, recordedRequest } from '../record/upgrade-request.ts';

type WrittenConfigs = Pick<CommandResult, 'configChecksums' | 'unmanagedConfigs'>;

/**
 * Corrects the checksums of a completed upgrade, which the control plane keeps as those of files that upgrades wrote.
 * The operator's own content must not become one, by an edit or by a rollback, or a template would later replace it
 * without notice.
 * @param found by path: the checksum of the file as it is now
 */
export async function writtenConfigs(
  store: AttemptStore,
  attempt: { readonly configFiles: readonly RequestedConfigFile[]; readonly backupDir: string },
  found: Readonly<Record<string, string>>,
): Promise<WrittenConfigs> {
  const written: WrittenConfigs = { configChecksums: { ...found }, unmanagedConfigs: [] };
  const journal = await CONFIG_JOURNAL.read(attempt.backupDir).catch(() => null); // then no edited file is claimed
  for (const { path, edit, lastWrittenChecksum, restoreAttemptId } of attempt.configFiles) {
    const before = journal?.changes.find((change) => change.path === path)?.before;
    if (edit && !(before && checksumOf(before) === lastWrittenChecksum)) delete written.configChecksums[path];
    const undone = restoreAttemptId === null ? undefined : await configOf(store, restoreAttemptId, path);
    if (undone === undefined || undone.restoreAttemptId !== null) continue;
    if (undone.lastWrittenChecksum === null) {
      delete written.configChecksums[path];
      written.unmanagedConfigs.push(path);
    } else if (undone.edit) written.configChecksums[path] = undone.lastWrittenChecksum;
  }
  return written;
}

async function configOf(
  store: AttemptStore,
  attemptId: string,
  path: string,
): Promise<RequestedConfigFile | undefined> {
  const record = await store.load(attemptId).catch(() => null); // the result must be reported whatever happens
  return record ? recordedRequest(record).configFiles.find((file) => file.path === path) : undefined;
}
