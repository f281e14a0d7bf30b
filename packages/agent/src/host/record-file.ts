import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ownIds, replaceFile } from './atomic-file.ts';
import { readTextIfThere } from './read-if-there.ts';

/** Atomically writes a file that only the agent's user can read. */
export function writePrivateFile(path: string, content: string): Promise<void> {
  return replaceFile(path, content, { mode: 0o600, ...ownIds() });
}

/** Writes one of the agent's JSON records, as a private file. */
export function writeJson(path: string, record: unknown): Promise<void> {
  return writePrivateFile(path, `${JSON.stringify(record)}\n`);
}

/** Like `writeJson`, for a record whose directory in the agent's state may not exist yet. */
export async function writeStateJson(path: string, record: unknown): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeJson(path, record);
}

/** Null if the file does not exist. Throws a SyntaxError if it is damaged. */
export async function readJson<T>(path: string): Promise<T | null> {
  return JSON.parse((await readTextIfThere(path)) ?? 'null');
}

/** For a record that the agent can do without: a damaged one counts as missing. A read error is still thrown. */
export async function readJsonIfIntact<T>(path: string): Promise<T | null> {
  return parseJson<T>((await readTextIfThere(path)) ?? 'null');
}

/** Null if the text is not JSON. The parser's message is dropped, because it quotes the text, which may be secret. */
export function parseJson<T>(text: string): T | null {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
