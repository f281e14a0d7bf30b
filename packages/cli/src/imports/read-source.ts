import { createReadStream } from 'node:fs';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { readAtMost } from '@hoodcloud/contracts/common/read-input-file';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';

/** A file that was read, and what it is called in messages. */
export interface Source {
  readonly name: string;
  readonly text: string;
}

/** The file is held in memory, and no announcement is longer than this. */
const MAX_BYTES = 20_000_000;
const TOO_LARGE = `it is too large: the limit is ${MAX_BYTES / 1e6} MB`;

/**
 * Reads a file or an https URL.
 * @throws UsageError if the file cannot be read; CliError if the download fails
 */
export async function readSource({ context }: CommandIo, from: string): Promise<Source> {
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(from)) {
    const bytes = await readAtMost(createReadStream(from), MAX_BYTES).catch((error: NodeJS.ErrnoException) => {
      throw new UsageError(`${from} can't be read: ${error.message}`);
    });
    if (bytes.length > MAX_BYTES) throw new UsageError(`${from} can't be read: ${TOO_LARGE}`);
    return { name: from, text: decodeText(bytes) };
  }
  if (!/^https:\/\//i.test(from)) throw new UsageError(`${from} is not https: it could be modified in transit`);
  const failed = (why: string, cause?: unknown) =>
    new CliError(`${from} can't be read: ${why}`, { next: 'download it and pass the file instead', cause });
  const answer = await context.fetch(from, { signal: context.interrupted }).catch((error: Error) => {
    throw failed(networkErrorText(error), error);
  });
  if (!answer.ok) throw failed(`the server returned HTTP ${answer.status}`);
  const bytes = answer.body === null ? Buffer.alloc(0) : await readAtMost(answer.body, MAX_BYTES);
  if (bytes.length > MAX_BYTES) throw failed(TOO_LARGE);
  return { name: from, text: decodeText(bytes) };
}

/**
 * The value that a file of JSON holds.
 * @throws CliError that names the file
 */
export function parseJson({ name, text }: Source): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const line = (_: string, offset: string): string => `in line ${text.slice(0, Number(offset)).split('\n').length}`;
    const why = (error instanceof Error ? error.message : String(error)).replace(
      /(?:in JSON )?at position (\d+).*/,
      line,
    );
    throw new CliError(`${name} is not valid JSON: ${why}`, { cause: error });
  }
}
