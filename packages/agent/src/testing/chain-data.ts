import { lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { CheckpointRequest } from '../checkpoint/checkpoint-plan.ts';
import type { Checkpoints } from '../checkpoint/checkpoints.ts';
import { checksumOf } from '../host/file-hash.ts';

export const NEVER: AbortSignal = new AbortController().signal;

/** What an upgrade without a preset asks for. */
export const EVERYTHING: CheckpointRequest = {
  paths: [],
  exclude: [],
  signsInDatabase: false,
  timeoutMs: 60_000,
  configPaths: [],
  mainPid: null,
  release: null,
};

/** Writes in place, as a database does to everything but its tables. */
export function writeFiles(root: string, files: Readonly<Record<string, string | Buffer>>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}

/** By relative path: mode, owner and content of everything but the agent's own directories. */
export function treeOf(root: string, directory = ''): Record<string, string> {
  const names = readdirSync(join(root, directory)).filter((name) => !name.startsWith('.upgrade-'));
  const entries = names.flatMap((name) => {
    const [path, full] = [join(directory, name), join(root, directory, name)];
    const stats = lstatSync(full);
    const attributes = `${stats.mode.toString(8)} ${stats.uid}:${stats.gid}`;
    if (stats.isDirectory()) return [[path, attributes], ...Object.entries(treeOf(root, path))];
    return [[path, `${attributes} ${stats.isSymbolicLink() ? readlinkSync(full) : checksumOf(readFileSync(full))}`]];
  });
  return Object.fromEntries(entries);
}

/** A record of a LevelDB manifest, without its checksum. @param type 1: whole; 2, 3, 4: first, middle and last part */
export function manifestRecord(nextFile: number, type = 1, length = 16): Buffer {
  const record = Buffer.alloc(7 + length);
  record.writeUInt16LE(length, 4);
  record.set([type, 2, 1, 3, 128 | (nextFile & 127), 128 | ((nextFile >> 7) & 127), nextFile >> 14], 6);
  return record;
}

export function signState(height: number): string {
  return JSON.stringify({ height: String(height), round: 0, step: 3 });
}

export async function takeCheckpoint(
  checkpoints: Checkpoints,
  attemptId: string,
  request: Partial<CheckpointRequest> = {},
): Promise<void> {
  await checkpoints.prepare(attemptId, { ...EVERYTHING, ...request }, NEVER);
  await checkpoints.take(attemptId, NEVER);
}
