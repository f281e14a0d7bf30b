import { createReadStream } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { readAtMost } from '@hoodcloud/contracts/common/read-input-file';
import { errnoOf } from '../errors/agent-error.ts';

/** A file's text; null if it doesn't exist. @throws the system error if it exists but can't be read */
export async function readTextIfThere(path: string): Promise<string | null> {
  return (await readBytesIfThere(path))?.toString('utf8') ?? null;
}

/** Like `readTextIfThere`, without decoding. Of a file over `maxBytes`, only enough is read to show that. */
export async function readBytesIfThere(path: string, maxBytes?: number): Promise<Buffer | null> {
  try {
    return await (maxBytes === undefined ? readFile(path) : readAtMost(createReadStream(path), maxBytes));
  } catch (error) {
    if (isNothingThere(error)) return null;
    throw error;
  }
}

/** The names in a directory; empty if it doesn't exist. @throws the system error if it can't be read */
export async function namesInFolder(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    if (isNothingThere(error)) return [];
    throw error;
  }
}

/** ENOTDIR means that a parent of the path is a file, so the path cannot exist either. */
function isNothingThere(error: unknown): boolean {
  return errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR';
}
