import { isDeepStrictEqual } from 'node:util';
import { keyText } from '@hoodcloud/domain/config/config-key';
import {
  type FileChange,
  isSameContent,
  type Journal,
  JournalFile,
  revertedContent,
} from '../../config-edits/change-journal.ts';
import { ConfigDocument } from '../../config-edits/formats/config-document.ts';
import { MAX_EDITED_BYTES, TOO_LARGE } from '../../config-edits/formats/config-limits.ts';
import type { FileEdit } from '../../config-edits/formats/config-syntax.ts';
import { overridingKey } from '../../config-edits/formats/ini-syntax.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { checksumOf } from '../../host/file-hash.ts';
import { readBackupManifest } from '../../runtime/backup/backup-manifest.ts';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionParams, ConfigFileToWrite } from '../executor/action.ts';

/** The configs that an attempt edited by key. */
export const CONFIG_JOURNAL = new JournalFile<Journal>('config-changes.json');

/** A config on the host. @throws AgentError `config_edit_refused` | `path_refused` */
export async function readDocument(
  runtime: RuntimeAdapter,
  path: string,
  { format }: FileEdit,
): Promise<ConfigDocument> {
  const content = await runtime.readConfig(path, MAX_EDITED_BYTES);
  if (content !== null) return ConfigDocument.parse(path, format, content);
  const why = (await runtime.configChecksum(path)) === null ? 'it does not exist' : TOO_LARGE;
  throw new AgentError('config_edit_refused', `${path} cannot be edited: ${why}`);
}

/** Sets keys without a journal, so the caller's undo must put them back. */
export async function writeKeys(runtime: RuntimeAdapter, path: string, edit: FileEdit): Promise<void> {
  const document = await readDocument(runtime, path, edit);
  const edited = document.edit(edit.keys);
  if (edited !== document) await runtime.writeConfig(path, edited.content);
}

/** What an edit makes of the file as it is now. Writes nothing. @throws AgentError `config_edit_refused` */
export async function plannedEdit(runtime: RuntimeAdapter, path: string, edit: FileEdit): Promise<FileChange> {
  const document = await readDocument(runtime, path, edit);
  const edited = document.edit(edit.keys);
  const names = edit.format === 'ini' ? edit.keys.map((key) => key.path.join('.')) : [];
  for (const name of names) {
    const other = overridingKey(edited.text, name);
    if (other === null || names.includes(other)) continue;
    throw new AgentError(
      'config_edit_refused',
      `${name} would have no effect in ${path}: ${other} overrides it, so set that key`,
    );
  }
  const changed = edit.keys.filter((key) => !isDeepStrictEqual(document.get(key.path), edited.get(key.path)));
  return {
    path,
    before: document.content,
    after: edited.content,
    edited: { format: edit.format, keys: changed.map((key) => key.path) },
  };
}

/**
 * A node ignores a key that it does not know, and would then run past the fork. Only an env file lacks unset keys.
 * @throws AgentError `config_edit_refused`
 */
export async function requireHaltKey(runtime: RuntimeAdapter, path: string, edit: FileEdit): Promise<void> {
  const document = await readDocument(runtime, path, edit);
  const missing = edit.keys.find((key) => document.get(key.path) === undefined);
  if (missing === undefined || edit.format === 'env') return;
  const why = 'the file has no such key; check fork.halt_config';
  throw new AgentError('config_edit_refused', `${keyText(missing.path)} cannot be set in ${path}: ${why}`);
}

/** Whether the host already has what an upgrade would write. */
export async function isConfigInPlace(
  runtime: RuntimeAdapter,
  { path, checksum, edit }: ConfigFileToWrite,
): Promise<boolean> {
  if (edit === undefined) return runtime.isConfigWritten(path, checksum);
  // The upgrade's own check reports why a file cannot be edited.
  const change = await plannedEdit(runtime, path, edit).catch(() => null);
  return change !== null && isSameContent(change.before, change.after);
}

/** What no longer is as the upgrade wrote it. Some clients, such as Osmosis, reset keys at every start. */
export async function rewrittenConfigs({ runtime, configFiles }: ActionParams): Promise<string[]> {
  const found = configFiles.map(async ({ path, checksum, edit, restoreFrom }) => {
    if (restoreFrom !== undefined) return [];
    if (edit === undefined) return (await runtime.isConfigWritten(path, checksum)) ? [] : [path];
    return ((await plannedEdit(runtime, path, edit)).edited?.keys ?? []).map((key) => `${keyText(key)} in ${path}`);
  });
  // A file that cannot be read must not undo a good start.
  return (await Promise.all(found.map((one) => one.catch(() => [])))).flat();
}

/** Edits the files as they are now, so that changes made during the download are kept. */
export async function writeEdits({ runtime, configFiles, backupDir }: ActionParams): Promise<void> {
  const changes = await Promise.all(
    configFiles.flatMap(({ path, edit }) => (edit ? [plannedEdit(runtime, path, edit)] : [])),
  );
  if (changes.length === 0) return;
  // After a crash, only the journal still has the earlier content of the files that were written.
  if ((await CONFIG_JOURNAL.read(backupDir)) === null) {
    await CONFIG_JOURNAL.write(backupDir, { service: runtime.serviceName(), writtenAtMs: Date.now(), changes });
  }
  for (const { path, before, after } of changes) {
    if (after !== null && !isSameContent(before, after)) await runtime.writeConfig(path, after);
  }
}

/** The edits that restoring a file reverts, newest first. Empty if the whole file is to be restored. */
export async function editsToRevert(
  params: ActionParams,
  { path, restoreFrom }: ConfigFileToWrite,
): Promise<FileChange[]> {
  const { runtime, backupDir, earlierBackupDirs } = params;
  if (restoreFrom === undefined || !(await hasEdited(restoreFrom, path))) return [];
  for (const dir of earlierBackupDirs.slice(0, Math.max(0, earlierBackupDirs.indexOf(restoreFrom)))) {
    const saved = await backedUpChecksum(dir, path);
    const wasReplaced =
      saved !== null && !(await hasEdited(dir, path)) && saved !== (await runtime.configChecksum(path));
    if (wasReplaced) return [];
  }
  const journals = await CONFIG_JOURNAL.since(restoreFrom, backupDir);
  return journals.flatMap(({ changes }) => changes.filter((change) => change.path === path));
}

/**
 * Reverts edits and keeps what was changed in the file since. If that is impossible, for example because the file no
 * longer parses, the old version needs the file that it had.
 * @param changes of one file, newest first
 * @param backupDir the backup that was made before the oldest
 */
export async function revertEdits(
  runtime: RuntimeAdapter,
  changes: readonly FileChange[],
  backupDir: string,
): Promise<void> {
  const path = changes[0]?.path;
  if (path === undefined) return;
  const found = await runtime.readConfig(path, MAX_EDITED_BYTES);
  let content: Buffer | null = found && Buffer.from(found);
  for (const change of changes) content = (await revertedContent(change, content)) ?? change.before;
  // The backup also has the file's time and attributes.
  if (content === null || checksumOf(content) === (await backedUpChecksum(backupDir, path)))
    await runtime.restoreConfig(backupDir, path);
  else if (!isSameContent(found, content)) await runtime.writeConfig(path, content);
}

async function hasEdited(backupDir: string, path: string): Promise<boolean> {
  const journal = await CONFIG_JOURNAL.read(backupDir).catch(() => null); // the whole file is restored instead
  return journal?.changes.some((change) => change.path === path) ?? false;
}

async function backedUpChecksum(backupDir: string, path: string): Promise<string | null> {
  const manifest = await readBackupManifest(backupDir).catch(() => null); // a damaged backup has nothing to offer
  return manifest?.configs.find((file) => file.path === path)?.content?.originalChecksum ?? null;
}
