import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/** The absolute data directory of the dev role, given the configured one. */
export function devDataDir(configured: string | null): string {
  return resolve(configured ?? defaultDataDir());
}

/** Where the dev role keeps Temporal's files. */
export function temporalFolder(dataDir: string): string {
  return join(dataDir, 'temporal');
}

/** The user that Postgres runs as cannot access root's home directory. */
function defaultDataDir(): string {
  if (process.getuid?.() === 0) return '/var/lib/hoodcloud-dev';
  return join(process.env.XDG_DATA_HOME || join(homedir(), '.local/share'), 'hoodcloud-dev');
}
