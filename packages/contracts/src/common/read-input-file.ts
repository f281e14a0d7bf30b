import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { decodeText } from './decode-text.ts';
import { MAX_YAML_BYTES } from './file-limits.ts';

/**
 * Collects a stream, but stops once it has more than `maxBytes`, so that a huge input costs no more than a large one.
 * The caller refuses a result that is longer than that.
 */
export async function readAtMost(chunks: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    parts.push(chunk);
    size += chunk.length;
    if (size > maxBytes) break;
  }
  return Buffer.concat(parts);
}

/** A file's bytes for the YAML reader. Of a file over the limit, only enough is read for the reader to refuse it. */
export function readYamlBytes(path: string): Promise<Buffer> {
  return readAtMost(createReadStream(path), MAX_YAML_BYTES);
}

/** The text of a small file that a person may have saved, such as a key or a certificate. */
export async function readTextFile(path: string): Promise<string> {
  return decodeText(await readFile(path));
}
