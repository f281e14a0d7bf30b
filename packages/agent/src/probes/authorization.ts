import { constants, open } from 'node:fs/promises';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { errnoOf } from '../errors/agent-error.ts';
import { ProbeFailure } from './http-exchange.ts';

const MAX_SECRET_BYTES = 16_384;

/**
 * The value of the Authorization header. Files are read each time, because a node writes a new cookie at every start.
 * @throws ProbeFailure that names the file, never its content
 */
export async function authorizationOf(auth: NonNullable<EndpointConfig['auth']>): Promise<string> {
  switch (auth.type) {
    case 'bearer':
      return `Bearer ${auth.token ?? (await readSecret('token', auth.token_file ?? ''))}`;
    case 'basic':
      return basic(`${auth.username}:${auth.password ?? (await readSecret('password', auth.password_file ?? ''))}`);
    case 'cookie': {
      // The node's user owns the directory, and must not be able to have the agent send it another file.
      const cookie = await readSecret('cookie', auth.file, constants.O_NOFOLLOW);
      if (cookie.includes(':')) return basic(cookie);
      throw new ProbeFailure(`can't be read: the cookie file ${auth.file} does not hold user:password`);
    }
  }
}

/** A token from a file that a validator client writes. As with a cookie, a link must not lead to another file. */
export function readClientToken(path: string): Promise<string> {
  // Earlier releases of Prysm wrote the token's signing key on a line before it.
  return readSecret('token', path, constants.O_NOFOLLOW, /^[0-9a-f]{64}\r?\n/);
}

function basic(credentials: string): string {
  return `Basic ${Buffer.from(credentials).toString('base64')}`;
}

const FILE_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'is not readable',
  ELOOP: 'is a symbolic link',
};

async function readSecret(kind: string, path: string, flags = 0, preamble = /^/): Promise<string> {
  const failure = (problem: string) => new ProbeFailure(`can't be read: the ${kind} file ${path} ${problem}`);
  // Without O_NONBLOCK, opening a named pipe would never return.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | flags).catch((error: unknown) => {
    throw failure(FILE_PROBLEMS[errnoOf(error) ?? ''] ?? `failed with ${errnoOf(error)}`);
  });
  try {
    const stats = await file.stat();
    if (!stats.isFile() || stats.size > MAX_SECRET_BYTES) throw failure('is not a small regular file');
    const secret = decodeText(await file.readFile())
      .trim()
      .replace(preamble, '');
    if (secret === '' || /[\r\n]/.test(secret)) throw failure('must hold exactly one line');
    return secret;
  } finally {
    await file.close();
  }
}
