import { isAllowedOrigin, parseAllowedOrigin } from '@hoodcloud/domain/release/allowed-origin';
import * as z from 'zod/mini';
import { readSecret, type SecretSource, secretSource } from './secret-source.ts';

/** Headers that the download itself depends on. */
const RESERVED_HEADER = /^(host|range|if-range|accept-encoding|content-length|transfer-encoding|connection|proxy-.*)$/i;
const COMBINATIONS = ['token', 'password,username', 'header,value'];

const credentialSchema = z
  .strictObject({
    url_prefix: z.string().check(
      z.refine((text) => /^https?:\/\//.test(text) && parseAllowedOrigin(text) !== null, {
        error: 'must be a URL such as https://releases.example.org/gaia, without a user, password or query',
      }),
      z.describe(
        'The credential is sent for URLs below this one. Scheme, host, port and whole ' +
          'path segments are compared, and the longest matching prefix is used.',
      ),
    ),
    token: z.optional(secretSource('Where to read a token, which is sent as `Authorization: Bearer`.')),
    username: z.optional(
      z
        .string()
        .check(
          z.regex(/^[^:]+$/, { error: 'must not be empty or contain ":"' }),
          z.describe('User name for basic authentication.'),
        ),
    ),
    password: z.optional(secretSource('Where to read the password of `username`.')),
    header: z.optional(
      z.string().check(
        z.regex(/^[A-Za-z0-9_-]{1,100}$/, { error: 'must be the name of an HTTP header, such as PRIVATE-TOKEN' }),
        z.refine((name) => !RESERVED_HEADER.test(name), { error: 'cannot be used for a credential' }),
        z.describe("Name of a header that carries the secret, such as GitLab's `PRIVATE-TOKEN`."),
      ),
    ),
    value: z.optional(secretSource('Where to read the value of `header`.')),
  })
  .check(
    z.refine(({ url_prefix: _, ...given }) => COMBINATIONS.includes(Object.keys(given).sort().join()), {
      error: 'needs either token, or username and password, or header and value',
    }),
  );
export type DownloadCredentialConfig = z.infer<typeof credentialSchema>;

/** Credentials for private release hosts, in agent.yaml or in the control plane's file. */
export const downloadCredentialsSchema = z.array(credentialSchema);

/** A header for requests below a URL. `value` is secret. */
export interface DownloadCredential {
  readonly urlPrefix: string;
  readonly header: string;
  readonly value: string;
}

/** The entry with the longest prefix that the URL is below. A URL with its own user name or password matches none. */
export function longestMatch<Entry>(
  url: string,
  entries: readonly Entry[],
  prefixOf: (entry: Entry) => string,
): Entry | undefined {
  const depth = (entry: Entry): number => new URL(prefixOf(entry)).pathname.replace(/\/$/, '').length;
  return entries
    .filter((entry) => isAllowedOrigin(url, 'file', [prefixOf(entry)]))
    .sort((a, b) => depth(b) - depth(a))[0];
}

/**
 * The configured credential for a URL; null if there is none. The secret is read on each call, so that it can be
 * rotated without a restart.
 * @throws Error that names the prefix and the variable or file, and never contains the secret
 */
export async function credentialFor(
  url: string,
  configured: readonly DownloadCredentialConfig[],
  env: NodeJS.ProcessEnv = process.env,
): Promise<DownloadCredential | null> {
  const entry = longestMatch(url, configured, ({ url_prefix }) => url_prefix);
  if (entry === undefined) return null;
  try {
    return { urlPrefix: entry.url_prefix, ...(await headerOf(entry, env)) };
  } catch (cause) {
    throw new Error(`the credential for ${entry.url_prefix} can't be used: ${(cause as Error).message}`, { cause });
  }
}

async function headerOf(
  { token, username, password, header, value }: DownloadCredentialConfig,
  env: NodeJS.ProcessEnv,
): Promise<Omit<DownloadCredential, 'urlPrefix'>> {
  const read = async (source: SecretSource, allowed: RegExp): Promise<string> => {
    const secret = await readSecret(source, env);
    if (allowed.test(secret)) return secret;
    const where = 'env' in source ? source.env : source.file;
    throw new Error(`${where} is empty, or has several lines or characters that an HTTP header cannot carry`);
  };
  const printable = /^[\x20-\x7e]+$/;
  if (token !== undefined) return { header: 'authorization', value: `Bearer ${await read(token, printable)}` };
  if (header !== undefined && value !== undefined) {
    return { header: header.toLowerCase(), value: await read(value, printable) };
  }
  const pair = `${username}:${password === undefined ? '' : await read(password, /^.+$/)}`;
  return { header: 'authorization', value: `Basic ${Buffer.from(pair).toString('base64')}` };
}
