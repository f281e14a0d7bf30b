import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasEmbeddedDatabase, inUse, postgresFolder, readState, tryLock } from '../../embedded/data-directory.ts';
import { PostgresServer, runningPostgresUrl } from '../../embedded/postgres-server.ts';
import { SETTINGS_FILE, type ServerConfig } from '../server-config.ts';
import { FILES, TABLES, writeArchive } from './backup-archive.ts';
import { BackupError } from './backup-error.ts';
import { saveDatabase } from './database-copy.ts';

/**
 * Writes the database, the CA, the chain files, the settings and the local API key to one file, whether or not the
 * server is running. Temporal's data is left out: workflows are started again from the database.
 * @throws BackupError
 */
export async function saveBackup(server: ServerConfig, file: string, overwrite: boolean): Promise<void> {
  const { dataDir } = server;
  if (!hasEmbeddedDatabase(dataDir) && (server.databaseUrl === null || !existsSync(dataDir))) {
    throw new BackupError(`${dataDir} holds no data. If the server uses another directory, add --data-dir.`);
  }
  if (!existsSync(dirname(file))) throw new BackupError(`The directory ${dirname(file)} does not exist.`);
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing && !existing.isFile()) throw new BackupError(`${file} is not a file. Name the file to write.`);
  if (existing && !overwrite) throw new BackupError(`${file} exists. Choose another name, or add --force.`);
  const folder = mkdtempSync(join(dataDir, '.backup-'));
  try {
    for (const name of [TABLES, FILES]) mkdirSync(join(folder, name));
    const created_at = new Date().toISOString();
    const database = await withServerDatabase(server, (url) => saveDatabase(url, join(folder, TABLES)));
    for (const [name, path] of Object.entries(filesOf(server))) if (path) copy(path, join(folder, FILES, name));
    await writeArchive(file, folder, { format: 1, created_at, database });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export function backupName(): string {
  return `hoodcloud-backup-${new Date().toISOString().replace(/:|\.\d+/g, '')}.tar.gz`;
}

function filesOf({ dataDir, configDir, settingsFile }: ServerConfig): Record<string, string | null> {
  // The server may have been started with a --config-dir that this command was not given.
  const lastUsed = (readState(dataDir, 'server') ?? readState(dataDir, 'dev'))?.config_dir;
  const isDefault = configDir === join(dataDir, 'chains');
  return {
    ...Object.fromEntries(['tls', 'server.json', 'dev.json'].map((name) => [name, join(dataDir, name)])),
    chains: isDefault && lastUsed !== undefined && existsSync(lastUsed) ? lastUsed : configDir,
    [SETTINGS_FILE]: settingsFile,
  };
}

/** Follows symbolic links, because their targets will not exist on another machine. Skips what is missing. */
function copy(from: string, to: string): void {
  const found = statSync(from, { throwIfNoEntry: false });
  if (found?.isFile()) copyFileSync(from, to);
  if (!found?.isDirectory()) return;
  mkdirSync(to, { mode: found.mode | 0o700 });
  // The config directory may contain the data directory, and with it this copy.
  for (const name of readdirSync(from)) if (!name.startsWith('.backup-')) copy(join(from, name), join(to, name));
}

/** Embedded data comes first: while it exists, it has not been moved to an external database. */
export async function withServerDatabase<Result>(
  { dataDir, databaseUrl }: ServerConfig,
  work: (url: string) => Promise<Result>,
): Promise<Result> {
  const url = hasEmbeddedDatabase(dataDir) ? runningPostgresUrl(postgresFolder(dataDir)) : databaseUrl;
  if (url !== null) return work(url);
  const unlock = await tryLock(dataDir);
  if (unlock === null) throw inUse(dataDir);
  let postgres: PostgresServer | undefined;
  try {
    postgres = await PostgresServer.start({ folder: postgresFolder(dataDir), durable: true });
    return await work(postgres.url());
  } finally {
    await postgres?.stop();
    await unlock();
  }
}
