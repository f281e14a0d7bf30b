import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/** The two commands that run everything on one machine. */
export type LocalMode = 'dev' | 'server';

/** The contents of `dev.json` or `server.json`, which tell local tools how to reach the control plane. */
export interface LocalState {
  readonly pid: number;
  readonly url: string;
  readonly api_key: string;
  readonly gateway: string;
  readonly temporal_address: string;
  readonly temporal_ui: string;
  /** Empty: no NATS is used. */
  readonly nats_url: string;
  readonly database_url: string;
  readonly config_dir: string;
}

/** The data directory cannot be used as it is. The message says what to do. */
export class DataDirectoryError extends Error {
  readonly code = 'DATA_DIRECTORY';
}

/** The absolute data directory, given the configured one. */
export function dataDirOf(mode: LocalMode, configured: string | null): string {
  if (configured !== null) return resolve(configured);
  // The user that Postgres runs as cannot access root's home directory.
  if (process.getuid?.() === 0) return `/var/lib/hoodcloud-${mode}`;
  return resolve(process.env.XDG_DATA_HOME || join(homedir(), '.local/share'), `hoodcloud-${mode}`);
}

/** Where Temporal's files are kept. */
export function temporalFolder(dataDir: string): string {
  return join(dataDir, 'temporal');
}

/** Where the Postgres cluster, its password and its log are kept. */
export function postgresFolder(dataDir: string): string {
  return join(dataDir, 'postgres');
}

export function hasEmbeddedDatabase(dataDir: string): boolean {
  return existsSync(join(postgresFolder(dataDir), 'data/PG_VERSION'));
}

/** What the last start in this mode recorded; null if there was none. @throws DataDirectoryError */
export function readState(dataDir: string, mode: LocalMode): LocalState | null {
  const file = join(dataDir, `${mode}.json`);
  if (!existsSync(file)) return null;
  const text = readFileSync(file, 'utf8');
  try {
    return JSON.parse(text) as LocalState;
  } catch (cause) {
    throw new DataDirectoryError(`${file} is not JSON. Delete it; the next start creates a new API key.`, { cause });
  }
}

/** The state holds the API key, so only its owner may read it. */
export function writeState(dataDir: string, mode: LocalMode, state: LocalState): void {
  replaceFile(join(dataDir, `${mode}.json`), `${JSON.stringify(state, null, 2)}\n`, 0o600);
}

/** A reader, or a start after a power cut, finds the old or the new content. */
export function replaceFile(file: string, content: string, mode: number): void {
  writeFileSync(`${file}.new`, content, { mode, flush: true });
  renameSync(`${file}.new`, file);
}

/**
 * Keeps other processes out of an existing data directory. The lock is an abstract Unix socket, which the kernel
 * releases when the process exits. Only Linux has those; elsewhere Postgres's own lock file has to do.
 * @returns a function that releases the lock; null when another process holds it
 */
export async function tryLock(dataDir: string): Promise<(() => Promise<void>) | null> {
  if (process.platform !== 'linux') return () => Promise.resolve();
  const name = createHash('sha256').update(realpathSync(dataDir)).digest('hex').slice(0, 32);
  const lock = createServer((socket) => socket.destroy()).unref();
  try {
    await once(lock.listen(`\0hoodcloud-data-${name}`), 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null;
    throw error;
  }
  return () => new Promise((done) => lock.close(() => done()));
}

export function inUse(dataDir: string): DataDirectoryError {
  return new DataDirectoryError(`Another hoodcloud process is using ${dataDir}. Stop it first.`);
}
