import { createReadStream, type Stats } from 'node:fs';
import { type FileHandle, readdir, readFile, readlink, stat } from 'node:fs/promises';
import { readAtMost } from '@hoodcloud/contracts/common/read-input-file';
import { nullOn } from '../errors/agent-error.ts';

/** ENOTDIR: a parent in the path is a file. */
export const NOT_THERE = ['ENOENT', 'ENOTDIR'];

/** A file's text; null if it doesn't exist. @throws the system error if it exists but can't be read */
export async function readTextIfThere(path: string): Promise<string | null> {
  return (await readBytesIfThere(path))?.toString('utf8') ?? null;
}

/** Like `readTextIfThere`, without decoding. Of a file over `maxBytes`, only enough is read to show that. */
export async function readBytesIfThere(path: string, maxBytes?: number): Promise<Buffer | null> {
  const read = maxBytes === undefined ? readFile(path) : readAtMost(createReadStream(path), maxBytes);
  return read.catch(nullOn(...NOT_THERE));
}

/** The names in a directory; empty if it doesn't exist. @throws the system error if it can't be read */
export async function namesInFolder(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(nullOn(...NOT_THERE))) ?? [];
}

export function statIfThere(path: string): Promise<Stats | null> {
  return stat(path).catch(nullOn(...NOT_THERE));
}

/** 0 if the file does not exist. */
export async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(nullOn('ENOENT')))?.size ?? 0;
}

/** What a symlink points to, as it is written; null if the path is not a symlink. */
export function linkTextOf(path: string): Promise<string | null> {
  return readlink(path).catch(nullOn(...NOT_THERE, 'EINVAL'));
}

/** Closes the file however `work` ends. */
export async function withFile<T>(opening: Promise<FileHandle>, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await opening;
  return work(file).finally(() => file.close());
}
