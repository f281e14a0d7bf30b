import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { AgentError } from '../../errors/agent-error.ts';
import { replaceFile } from '../../host/atomic-file.ts';
import { diffLines } from '../../host/line-diff.ts';
import { BACKUP_FILE_MODE } from '../../runtime/backup/backup-manifest.ts';
import type { ActionParams, ConfigFileToWrite } from '../executor/action.ts';

/** Larger files and longer diffs are too much to read in a terminal. */
const MAX_COMPARED_BYTES = 512 * 1024;
const MAX_DIFF_LINES = 200;
const MAX_LINE_CHARACTERS = 500;

interface Compared {
  readonly places: string;
  readonly unified: readonly string[];
}

/**
 * Detects local edits before anything is stopped. With the policy `overwrite` they are reported, and preserved in the
 * backup that follows. A diff of each is stored with the backup, readable only by root.
 * @throws AgentError `config_drift` that says which lines of which files were edited
 */
export async function reportDrift(params: ActionParams): Promise<void> {
  const sentences: string[] = [];
  const overwritten = params.driftPolicy === 'overwrite';
  for (const [index, file] of params.configFiles.entries()) {
    const { path, checksum, lastWrittenChecksum } = file;
    if (lastWrittenChecksum === null) continue;
    const now = await params.runtime.configChecksum(path);
    if (now === lastWrittenChecksum || now === checksum) continue;
    const { places, unified } = await compare(params, file);
    const kept = unified.length === 0 ? null : await keepDiff(params, file, index, unified);
    const diff = params.driftReporting.showDiff ? shortened(unified) : [];
    params.driftReporting.report({ path, places, diff, overwritten });
    const where = places === '' ? '' : `, lines ${places}`;
    const look = kept === null ? '' : `; the diff is in ${kept} on the host`;
    sentences.push(
      `${path} was changed on the host since it was last written (${now ?? 'it is missing'}, expected ${lastWrittenChecksum})${where}${look}`,
    );
  }
  if (sentences.length === 0) return;
  if (overwritten) return params.onProgress(0, `overwritten, kept in the backup: ${sentences.join('; ')}`);
  const help = 'add the change to the template, or upgrade with drift policy "overwrite"';
  throw new AgentError('config_drift', `${sentences.join('; ')}: ${help}`);
}

async function compare(params: ActionParams, file: ConfigFileToWrite): Promise<Compared> {
  const nothing: Compared = { places: '', unified: [] };
  const { lastWrittenChecksum } = file;
  const old = lastWrittenChecksum && (await params.driftReporting.lastWritten(file.path, lastWrittenChecksum));
  const now = await params.runtime.readConfig(file.path, MAX_COMPARED_BYTES);
  if (!old || now === null || old.length > MAX_COMPARED_BYTES) return nothing;
  const [oldText, nowText] = [textOf(old), textOf(now)];
  return oldText === null || nowText === null ? nothing : diffLines(oldText, nowText);
}

/** Null if the content is not text. */
function textOf(content: Uint8Array): string | null {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(content);
  } catch {
    return null; // the only way to fail is a byte that isn't UTF-8
  }
}

async function keepDiff(
  { backupDir }: ActionParams,
  { path }: ConfigFileToWrite,
  index: number,
  unified: readonly string[],
): Promise<string> {
  const folder = join(backupDir, 'drift');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const kept = join(folder, `${index + 1}.diff`);
  const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  const text = [`--- ${path} as last written`, `+++ ${path} on the host`, ...unified, ''].join('\n');
  await replaceFile(kept, text, { mode: BACKUP_FILE_MODE, ...owner });
  return kept;
}

function shortened(unified: readonly string[]): string[] {
  const lines = unified.slice(0, MAX_DIFF_LINES).map((line) => line.slice(0, MAX_LINE_CHARACTERS));
  return unified.length > MAX_DIFF_LINES ? [...lines, `… ${unified.length - MAX_DIFF_LINES} more lines`] : lines;
}
