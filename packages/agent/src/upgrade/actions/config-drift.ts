import { isUtf8 } from 'node:buffer';
import { join } from 'node:path';
import { MAX_COMPARED_BYTES } from '../../config-edits/config-preview.ts';
import { changedLines, shortened, unifiedDiff } from '../../config-edits/line-diff.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { writePrivateFile } from '../../host/record-file.ts';
import type { ActionParams, ConfigFileToWrite } from '../executor/action.ts';
import { editsToRevert } from './edited-configs.ts';

/** Content on the host that no upgrade wrote, and that writing the whole file would lose. */
export interface Drift {
  readonly path: string;
  /** Position among the upgrade's configs. */
  readonly index: number;
  /** No upgrade has written the file, so it is compared with the new content instead of the last written one. */
  readonly firstWrite: boolean;
  readonly refused: boolean;
  readonly places: string;
  readonly unified: readonly string[];
  readonly message: string;
}

/**
 * Detects local edits before anything is stopped. If they may be overwritten they are reported, and preserved in the
 * backup that follows. Their diff is stored with the backup, readable only by root.
 * @throws AgentError `config_drift` that says which lines of which files were edited
 */
export async function reportDrift(params: ActionParams): Promise<void> {
  const drifts: Drift[] = [];
  for (const drift of await findDrifts(params)) {
    const { path, places, unified, firstWrite, refused } = drift;
    const diff = params.driftReporting.showDiff ? shortened(unified) : [];
    params.driftReporting.report({ path, places, diff, overwritten: !refused, ...(firstWrite && { firstWrite }) });
    // The plan has shown a first write, and the backup keeps the file.
    const isKept = unified.length > 0 && (refused || !firstWrite);
    const kept = isKept ? `; the diff is in ${await keepDiff(params, drift)} on the host` : '';
    drifts.push({ ...drift, message: drift.message + kept });
  }
  refuseDrifts(drifts);
  if (drifts.length > 0) params.onProgress(0, `overwritten, kept in the backup: ${messagesOf(drifts)}`);
}

/** Changes nothing. An edit by key keeps local edits, so it never has drift. */
export async function findDrifts(params: ActionParams): Promise<Drift[]> {
  const drifts: Drift[] = [];
  for (const [index, file] of params.configFiles.entries()) {
    const { path, checksum, lastWrittenChecksum: last, edit, restoreFrom } = file;
    const firstWrite = last === null;
    if (edit !== undefined || (firstWrite && restoreFrom !== undefined)) continue;
    const now = await params.runtime.configChecksum(path);
    if (now === last || now === checksum || (await editsToRevert(params, file)).length > 0) continue;
    const { places, unified } = await compare(params, file);
    const what = firstWrite
      ? 'was not written by an upgrade and differs from the template'
      : `was changed on the host since it was last written (${now ?? 'it is missing'}, expected ${last})`;
    const refused = firstWrite ? file.refusesFirstWrite === true : params.driftPolicy === 'fail';
    drifts.push({
      path,
      index,
      firstWrite,
      refused,
      places,
      unified,
      message: `${path} ${what}${places && `, lines ${places}`}`,
    });
  }
  return drifts;
}

/** @throws AgentError `config_drift` */
export function refuseDrifts(drifts: readonly Drift[]): void {
  const refused = drifts.filter((drift) => drift.refused);
  if (refused.length === 0) return;
  const help = refused.some(({ firstWrite }) => firstWrite)
    ? 'change single keys with config_edits, or upgrade with drift policy "overwrite"'
    : 'add the change to the template, or upgrade with drift policy "overwrite"';
  throw new AgentError('config_drift', `${messagesOf(refused)}: ${help}`);
}

function messagesOf(drifts: readonly Drift[]): string {
  return drifts.map(({ message }) => message).join('; ');
}

async function compare(params: ActionParams, file: ConfigFileToWrite): Promise<Pick<Drift, 'places' | 'unified'>> {
  const { path, content, lastWrittenChecksum: last } = file;
  const old = textOf(last === null ? content : await params.driftReporting.lastWritten(path, last));
  const now = textOf(await params.runtime.readConfig(path, MAX_COMPARED_BYTES));
  if (old === null || now === null) return { places: '', unified: [] };
  return { places: changedLines(old, now), unified: unifiedDiff(old, now) ?? [] };
}

/** Null if the content is unknown, too large or not text. */
function textOf(content: Uint8Array | null): string | null {
  if (content === null || content.length > MAX_COMPARED_BYTES) return null;
  return isUtf8(content) ? new TextDecoder().decode(content) : null;
}

async function keepDiff({ backupDir }: ActionParams, { path, index, unified, firstWrite }: Drift): Promise<string> {
  const folder = join(backupDir, 'drift');
  await makeListable(folder);
  const kept = join(folder, `${index + 1}.diff`);
  const header = [`--- ${path} as ${firstWrite ? 'rendered' : 'last written'}`, `+++ ${path} on the host`];
  await writePrivateFile(kept, [...header, ...unified, ''].join('\n'));
  return kept;
}
