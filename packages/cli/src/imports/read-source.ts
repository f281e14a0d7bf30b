import { readFile } from 'node:fs/promises';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';

/** A file that was read, and what it is called in messages. */
export interface Source {
  readonly name: string;
  readonly text: string;
}

/** The file is held in memory, and no announcement is longer than this. */
const MAX_CHARACTERS = 20_000_000;

/**
 * Reads a file or an https URL.
 * @throws UsageError if the file cannot be read; CliError if the download fails
 */
export async function readSource({ context }: CommandIo, from: string): Promise<Source> {
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(from)) {
    const bytes = await readFile(from).catch((error: NodeJS.ErrnoException) => {
      throw new UsageError(`${from} can't be read: ${error.message}`);
    });
    return { name: from, text: decodeText(bytes) };
  }
  if (!/^https:\/\//i.test(from)) throw new UsageError(`${from} is not https: it could be modified in transit`);
  const failed = (why: string, cause?: unknown) =>
    new CliError(`${from} can't be read: ${why}`, { next: 'download it and pass the file instead', cause });
  const answer = await context.fetch(from, { signal: context.interrupted }).catch((error: Error) => {
    throw failed(networkErrorText(error), error);
  });
  if (!answer.ok) throw failed(`the server returned HTTP ${answer.status}`);
  const text = decodeText(new Uint8Array(await answer.arrayBuffer()));
  if (text.length > MAX_CHARACTERS) throw failed(`it is too large (${text.length} characters)`);
  return { name: from, text };
}

/**
 * The value that a file of JSON holds.
 * @throws CliError that names the file
 */
export function parseJson({ name, text }: Source): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new CliError(`${name} is not valid JSON: ${error instanceof Error ? error.message : String(error)}`, {
      cause: error,
    });
  }
}
