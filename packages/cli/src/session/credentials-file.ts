import { readFileSync, statSync } from 'node:fs';
import { mkdir, open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { CliError } from '../core/cli-error.ts';

/** What `hoodctl login` stores. */
export interface Credentials {
  readonly url: string;
  readonly apiKey: string;
}

/**
 * Reads the file; null when there is none.
 * @throws CliError when others may read it, since it holds a key, or when it isn't what `login` writes
 */
export function readCredentials(path: string): Credentials | null {
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found) return null;
  if ((found.mode & 0o077) !== 0) {
    throw new CliError(`${path} contains an API key and is readable by other users.`, { next: `chmod 600 ${path}` });
  }
  const { url, api_key: apiKey } = parse(path, decodeText(readFileSync(path)));
  if (typeof url === 'string' && typeof apiKey === 'string') return { url, apiKey };
  throw new CliError(`${path} has no url and api_key.`, { next: 'hoodctl login --url URL' });
}

/** Replaces the file in one step, readable by its owner only. */
export async function writeCredentials(path: string, { url, apiKey }: Credentials): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const unfinished = `${path}.${process.pid}`;
  const file = await open(unfinished, 'w', 0o600);
  try {
    await file.writeFile(`${JSON.stringify({ url, api_key: apiKey }, null, 2)}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(unfinished, path);
}

function parse(path: string, text: string): Record<string, unknown> {
  try {
    return (JSON.parse(text) ?? {}) as Record<string, unknown>;
  } catch (cause) {
    throw new CliError(`${path} isn't JSON.`, { next: 'hoodctl login --url URL', cause });
  }
}
