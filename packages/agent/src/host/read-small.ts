import { readFile, stat } from 'node:fs/promises';

const MAX_FILE_BYTES = 1 << 20;

/** Null unless it is a small regular file that can be read. A pipe, as some vaults provide, is the node's to read. */
export async function readSmall(path: string, maxBytes: number = MAX_FILE_BYTES): Promise<Buffer | null> {
  const found = await stat(path).catch(() => null);
  return found?.isFile() && found.size <= maxBytes ? readFile(path).catch(() => null) : null;
}
