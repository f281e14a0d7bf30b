import { credentialsPath } from '@hoodcloud/contracts/files/credentials-path';
import { UsageError } from '../core/cli-error.ts';
import { type Credentials, readCredentials } from './credentials-file.ts';

/** What the command line says about the connection. */
export interface ConnectionFlags {
  readonly url?: string;
  readonly apiKey?: string;
}

/**
 * Resolves the URL and key: flags override HOODCLOUD_URL and HOODCLOUD_API_KEY, which override what `login` stored.
 * @throws UsageError naming what is missing
 */
export function resolveConnection(
  flags: ConnectionFlags,
  env: Readonly<Record<string, string | undefined>>,
): Credentials {
  const url = flags.url ?? env.HOODCLOUD_URL;
  const apiKey = flags.apiKey ?? env.HOODCLOUD_API_KEY;
  if (url && apiKey) return { url: normalUrl(url), apiKey };
  const stored = readCredentials(credentialsPath(env));
  const found = { url: url || stored?.url, apiKey: apiKey || stored?.apiKey };
  if (found.url && found.apiKey) return { url: normalUrl(found.url), apiKey: found.apiKey };
  const missing = found.url ? 'No API key is configured' : 'No control plane is configured';
  throw new UsageError(`${missing}: log in once, or set HOODCLOUD_URL and HOODCLOUD_API_KEY.`, {
    next: 'hoodctl login --url http://HOST:8080',
  });
}

/** The URL without a slash at its end. @throws UsageError when it isn't http(s) */
export function normalUrl(url: string): string {
  const parsed = URL.canParse(url) ? new URL(url) : null;
  if (parsed?.protocol === 'http:' || parsed?.protocol === 'https:') return url.replace(/\/+$/, '');
  throw new UsageError(`"${url}" isn't an http or https URL.`, { next: 'hoodctl login --url http://HOST:8080' });
}
