import { type FileHandle, open, rm } from 'node:fs/promises';
import { applyAttributes, type FileAttributes, renameDurably } from './atomic-file.ts';
import { withFile } from './read-if-there.ts';

/**
 * Writes a large file to `{target}.part`, then sets its attributes, fsyncs and renames it once `fill` resolves. A
 * failure leaves nothing behind, and a crash's leftover is removed first.
 * @returns the result of `fill`
 */
export async function writePartFile<T>(
  target: string,
  attributes: FileAttributes,
  fill: (file: FileHandle) => Promise<T>,
): Promise<T> {
  const part = partBeside(target);
  await rm(part, { force: true });
  const filled = await withFile(open(part, 'wx', 0o600), async (file) => {
    const result = await fill(file);
    await applyAttributes(file, attributes);
    await file.sync();
    return result;
  }).catch(async (error: unknown) => {
    await rm(part, { force: true });
    throw error;
  });
  await renameDurably(part, target);
  return filled;
}

/** The path of the file until it is complete. */
export function partBeside(target: string): string {
  return `${target}.part`;
}

/** Writes all bytes at a position. On a nearly full disk a write may be partial, and the next one then fails. */
export async function writeWhole(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let written = 0; written < bytes.length;) {
    const result = await file.write(bytes, written, bytes.length - written, position + written);
    written += result.bytesWritten;
  }
}
