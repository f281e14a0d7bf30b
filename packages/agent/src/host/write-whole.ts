import type { FileHandle } from 'node:fs/promises';

/** Writes all bytes at a position. On a nearly full disk a write may be partial, and the next one then fails. */
export async function writeWhole(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let written = 0; written < bytes.length; ) {
    const result = await file.write(bytes, written, bytes.length - written, position + written);
    written += result.bytesWritten;
  }
}
