import { readYamlBytes } from '@hoodcloud/contracts/common/read-input-file';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import {
  credentialFor,
  type DownloadCredential,
  type DownloadCredentialConfig,
  downloadCredentialsSchema,
} from '@hoodcloud/contracts/network/download-credentials';
import { Operation, type UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import { urlsOf } from '@hoodcloud/contracts/wire/artifact-urls';
import { z } from 'zod';
import { ConfigError } from '../config/config.ts';

const fileSchema = z.strictObject({ download_credentials: downloadCredentialsSchema });

/** The credential for a URL, or null. Rejects if its secret can't be read. */
export type FindCredential = (url: string) => Promise<DownloadCredential | null>;

export const NO_CREDENTIALS: FindCredential = async () => null;

/**
 * Reads `HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE`. Its secrets are checked now and read again on each use.
 * @throws ConfigError with the file, line and field, or with the secret that is missing
 */
export async function openDownloadCredentials(file: string | null, env: NodeJS.ProcessEnv): Promise<FindCredential> {
  if (file === null) return NO_CREDENTIALS;
  let entries: readonly DownloadCredentialConfig[];
  try {
    entries = parseYamlFile(file, await readYamlBytes(file), fileSchema).download_credentials;
    for (const entry of entries) await credentialFor(entry.url_prefix, [entry], env);
  } catch (error) {
    if (error instanceof FileFormatError) throw new ConfigError(error.problems);
    throw new ConfigError([`HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE: ${(error as Error).message}`]);
  }
  return (url) => credentialFor(url, entries, env);
}

/** The credentials for a command's own downloads, so that a host never receives any other. */
export async function credentialsOfCommand(
  { operation, artifact }: UpgradePayload,
  find: FindCredential,
): Promise<DownloadCredential[]> {
  if (artifact === undefined || (operation !== Operation.UPGRADE && operation !== Operation.STAGE)) return [];
  const found = await Promise.all(urlsOf(artifact).map((url) => find(url)));
  return [...new Map(found.flatMap((one) => (one === null ? [] : [[one.urlPrefix, one]]))).values()];
}
