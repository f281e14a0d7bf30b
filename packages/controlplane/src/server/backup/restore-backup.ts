import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { hasEmbeddedDatabase, inUse, postgresFolder, readState, tryLock } from '../../embedded/data-directory.ts';
import { PostgresServer, runningPostgresUrl } from '../../embedded/postgres-server.ts';
import { hostAndPort } from '../../telemetry/status-server.ts';
import { advertisedNames } from '../gateway-identity.ts';
import { makeDataDirectory } from '../private-directory.ts';
import { SETTINGS_FILE, type ServerConfig, type ServerFlags } from '../server-config.ts';
import { FILES, readArchive, TABLES } from './backup-archive.ts';
import { BackupError } from './backup-error.ts';
import { loadDatabase } from './database-copy.ts';

/** What a restore replaces, with the database last. Temporal's workflows would be ahead of the restored rows. */
const REPLACED = ['temporal', 'nats', 'tls', 'chains', 'server.json', 'dev.json', 'postgres'];

export interface Restored {
  readonly createdAt: string;
  /** Where the earlier data is now; null if there was none. */
  readonly replaced: string | null;
  /** Where the backup's settings are, if they differ from those in use. */
  readonly unusedSettings: string | null;
}

/**
 * Restores a backup into the data directory of a stopped server, and into its external database if it has one. The
 * existing data is touched only after everything has loaded, and is then moved aside rather than deleted.
 * @param replace allows a directory that has data
 * @throws BackupError, or DataDirectoryError when the server is running
 */
export async function restoreBackup(server: ServerConfig, file: string, replace: boolean): Promise<Restored> {
  const { dataDir } = server;
  makeDataDirectory(dataDir);
  const unlock = await tryLock(dataDir);
  if (unlock === null) throw inUse(dataDir);
  const staging = mkdtempSync(join(dataDir, '.restore-'));
  try {
    if (runningPostgresUrl(postgresFolder(dataDir)) !== null) throw inUse(dataDir); // release 0.1.0 takes no lock
    if (!replace && (hasEmbeddedDatabase(dataDir) || hasContent(join(dataDir, 'tls')))) {
      throw new BackupError(`${dataDir} already has data. Add --force to move it aside, or use another --data-dir.`);
    }
    const unpacked = join(staging, 'unpacked');
    mkdirSync(unpacked, { mode: 0o700 });
    const { created_at: createdAt, database } = await readArchive(file, unpacked);
    const load = (url: string): Promise<void> => loadDatabase(url, join(unpacked, TABLES), database);
    await (server.databaseUrl === null ? inNewCluster(staging, load) : load(server.databaseUrl));
    const replaced = moveAside(dataDir);
    const files = join(unpacked, FILES);
    for (const name of REPLACED) {
      const from = join(name === 'postgres' ? staging : files, name);
      if (existsSync(from)) renameSync(from, join(dataDir, name));
    }
    makeDataDirectory(dataDir);
    if (existsSync(join(dataDir, 'tls'))) chmodSync(join(dataDir, 'tls'), 0o700);
    return { createdAt, replaced, unusedSettings: restoreSettings(server, join(files, SETTINGS_FILE)) };
  } finally {
    rmSync(staging, { recursive: true, force: true });
    await unlock();
  }
}

/** The flags that let hosts find a restored server. An IP address is left out, since it belongs to the old machine. */
export function flagsForHosts({ dataDir, gatewayListen, settings }: ServerConfig): ServerFlags {
  const [name] = settings.HOODCLOUD_GATEWAY_ADDRESS ? [] : advertisedNames(dataDir);
  const { port } = hostAndPort(readState(dataDir, 'server')?.gateway ?? gatewayListen);
  return {
    ...(name !== undefined && isIP(name) === 0 && { advertise: name }),
    ...(port !== hostAndPort(gatewayListen).port && { gatewayListen: gatewayListen.replace(/\d+$/, String(port)) }),
  };
}

async function inNewCluster(staging: string, load: (url: string) => Promise<void>): Promise<void> {
  makeDataDirectory(staging);
  const postgres = await PostgresServer.start({ folder: postgresFolder(staging), durable: true });
  try {
    await load(postgres.url());
  } finally {
    await postgres.stop();
  }
}

function moveAside(dataDir: string): string | null {
  const folder = join(dataDir, `replaced-${new Date().toISOString().replaceAll(':', '')}`);
  for (const name of REPLACED) {
    const path = join(dataDir, name);
    if (hasContent(path)) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      renameSync(path, join(folder, name));
    } else rmSync(path, { recursive: true, force: true });
  }
  return existsSync(folder) ? folder : null;
}

function hasContent(path: string): boolean {
  return existsSync(path) && (path.endsWith('.json') || readdirSync(path).length > 0);
}

/**
 * Existing settings stay, since they chose the database that was just loaded. Settings that name external servers are
 * not put to use either: a trial restore would join the production system.
 */
function restoreSettings({ dataDir, settingsFile }: ServerConfig, saved: string): string | null {
  if (!existsSync(saved)) return null;
  const text = readFileSync(saved, 'utf8');
  if (settingsFile !== null && readFileSync(settingsFile, 'utf8') === text) return null;
  const usable = settingsFile === null && !/^[^#\n]*(DATABASE_URL|TEMPORAL_ADDRESS)/m.test(text);
  const target = join(dataDir, usable ? SETTINGS_FILE : `${SETTINGS_FILE}.from-backup`);
  chmodSync(saved, 0o600);
  renameSync(saved, target);
  return usable ? null : target;
}
