import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { credentialsPath } from '@hoodcloud/contracts/files/credentials-path';
import { type LocalState, replaceFile, tryLock } from '../embedded/data-directory.ts';

interface Login {
  readonly url?: string;
  readonly api_key?: string;
  /** The data directory of the server that wrote the file. `hoodctl login` does not write this field. */
  readonly written_by_server?: string;
}

/**
 * Logs this user's hoodctl in. A login that a person made, or another server that is still running, is left alone.
 * @returns whether hoodctl now uses this server
 */
export async function logInLocally(
  dataDir: string,
  { url, api_key }: Pick<LocalState, 'url' | 'api_key'>,
  env: NodeJS.ProcessEnv,
): Promise<boolean> {
  const file = credentialsPath(env);
  try {
    if (existsSync(file)) {
      const stored = JSON.parse(readFileSync(file, 'utf8')) as Login;
      const writer = stored.written_by_server;
      if (writer === undefined) return stored.url === url && stored.api_key === api_key;
      if (writer !== dataDir && (await isRunning(writer))) return false;
    }
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, `${JSON.stringify({ url, api_key, written_by_server: dataDir }, null, 2)}\n`, 0o600);
    return true;
  } catch {
    return false; // a service account may have no home directory; the caller prints how to log in
  }
}

export async function isRunning(dataDir: string): Promise<boolean> {
  if (!existsSync(dataDir)) return false;
  const unlock = await tryLock(dataDir);
  await unlock?.();
  return unlock === null;
}
