import { mkdirSync, openSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { destination } from 'pino';
import { apiKeyAuthenticator, createApiKey } from '../auth/api-keys.ts';
import { type Config, readConfig } from '../config/config.ts';
import { SETTINGS } from '../config/config-schema.ts';
import { type Database, openDatabase, openPool } from '../db/database.ts';
import { migrate } from '../db/migrate.ts';
import {
  inUse,
  type LocalMode,
  type LocalState,
  postgresFolder,
  readState,
  temporalFolder,
  tryLock,
  writeState,
} from '../embedded/data-directory.ts';
import { PostgresServer } from '../embedded/postgres-server.ts';
import { type Restartable, type Supervised, supervise } from '../embedded/supervise.ts';
import { TemporalServer } from '../embedded/temporal-server.ts';
import type { Logger } from '../feature/feature.ts';
import { ProblemError } from '../http/problem-error.ts';
import { processLog } from '../telemetry/process-log.ts';
import { startApiRole } from './api-role.ts';
import { startGatewayRole } from './gateway-role.ts';
import { openProcessParts } from './process-parts.ts';
import { startReconcilerRole } from './reconciler-role.ts';
import type { RunningRole } from './role.ts';
import { aborted } from './run-role.ts';
import { startWorkerRole } from './worker-role.ts';

/** Registers something to stop at shutdown. */
export type Later = (end: () => Promise<void>) => void;

/** What differs between `hoodcloud dev` and `hoodcloud server`. */
export interface SingleMachine {
  readonly mode: LocalMode;
  /** An existing directory. */
  readonly dataDir: string;
  readonly configDir: string;
  /** The settings of the roles. Postgres and Temporal are started unless these give their addresses. */
  readonly settings: NodeJS.ProcessEnv;
  /** The web UI of the embedded Temporal server; null for none. */
  readonly temporalUiPort: number | null;
  readonly log: Logger;
  /** Runs once the data directory is locked, before the roles start. Returns changes to their configuration. */
  prepare(later: Later): Promise<{ readonly settings: NodeJS.ProcessEnv; readonly config?: Partial<Config> }>;
  ready(state: LocalState, config: Config): Promise<void> | void;
}

/**
 * Runs every role in one process, with Postgres and Temporal as supervised child processes on loopback. Their data is
 * kept in the data directory. When the signal aborts, everything stops in reverse order.
 */
export async function runSingleMachine(machine: SingleMachine, stop: AbortSignal): Promise<void> {
  const stack: (() => Promise<void>)[] = [];
  try {
    const failures = await startAll(machine, (end) => void stack.push(end));
    await Promise.race([aborted(stop), ...failures]);
    say('Stopping …');
  } finally {
    await endAll(stack.reverse());
  }
}

/** Stops every component even if some fail to stop, so that no child server outlives the process. */
async function endAll(ends: readonly (() => Promise<void>)[]): Promise<void> {
  const failures: unknown[] = [];
  for (const end of ends) {
    try {
      await end();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw new AggregateError(failures, 'some components did not shut down cleanly');
}

/** @returns a promise for each component, which rejects when it fails for good */
async function startAll(machine: SingleMachine, later: Later): Promise<Promise<never>[]> {
  const { dataDir, log } = machine;
  const unlock = await tryLock(dataDir);
  if (unlock === null) throw inUse(dataDir);
  later(unlock);
  const prepared = await machine.prepare(later);
  const stores = await startStores(machine, later);
  mkdirSync(machine.configDir, { recursive: true });
  const config: Config = {
    ...readConfig({ ...stores.settings, ...prepared.settings, HOODCLOUD_CONFIG_DIR: machine.configDir }),
    ...prepared.config,
  };
  await migrateTo(config.databaseUrl);
  const parts = await openProcessParts(config, log);
  later(() => parts.close());
  const start = async (starting: Promise<RunningRole>): Promise<RunningRole> => {
    const role = await starting;
    later(() => role.stop());
    return role;
  };
  const startWorker = (): Promise<RunningRole> => startWorkerRole(parts, join(dataDir, 'cache'));
  // Temporal answers before all of its services have started, and exits if one of them cannot.
  const worker = await start(stores.temporal?.despiteRestarts(startWorker) ?? startWorker());
  const reconciler = await start(startReconcilerRole(parts));
  const gateway = await start(startGatewayRole(parts));
  const api = await start(startApiRole(parts));
  const state: LocalState = {
    pid: process.pid,
    url: api.address,
    api_key: await localApiKey(parts.db, machine),
    gateway: gateway.address,
    temporal_address: config.engine.address,
    temporal_ui: stores.temporalUi,
    nats_url: prepared.settings.HOODCLOUD_NATS_URL ?? machine.settings.HOODCLOUD_NATS_URL ?? '',
    database_url: config.databaseUrl,
    config_dir: config.configDir,
  };
  writeState(dataDir, machine.mode, state);
  await machine.ready(state, config);
  return [...stores.failures, ...[worker, reconciler, gateway, api].map(({ failed }) => failed)];
}

interface Stores {
  /** The machine's settings, with the addresses of the servers that were started. */
  readonly settings: NodeJS.ProcessEnv;
  readonly temporal?: Supervised;
  readonly temporalUi: string;
  readonly failures: readonly Promise<never>[];
}

async function startStores(machine: SingleMachine, later: Later): Promise<Stores> {
  const { dataDir, temporalUiPort: uiPort, log } = machine;
  const settings = { ...machine.settings };
  const failures: Promise<never>[] = [];
  const keepRunning = (name: string, server: Restartable): Supervised => {
    const supervised = supervise(name, server, log);
    failures.push(supervised.failed);
    later(supervised.stop);
    return supervised;
  };
  if (!settings.DATABASE_URL) {
    const postgres = await PostgresServer.start({ folder: postgresFolder(dataDir), durable: true });
    keepRunning('Postgres', postgres);
    settings.DATABASE_URL = postgres.url();
    delete settings.HOODCLOUD_DATABASE_DIRECT_URL;
    delete settings.HOODCLOUD_DATABASE_PASSWORD;
  }
  if (settings.TEMPORAL_ADDRESS) return { settings, temporalUi: '', failures };
  const folder = temporalFolder(dataDir);
  const server = await TemporalServer.start({ folder, durable: true, ...(uiPort !== null && { uiPort }) });
  const temporal = keepRunning('Temporal', server);
  // Temporal's own CLI reads these variables too, so a shell may have them set for another cluster.
  for (const name of Object.keys(settings)) if (/^TEMPORAL_(TLS|API_KEY|NAMESPACE)/.test(name)) delete settings[name];
  settings.TEMPORAL_ADDRESS = server.address;
  return { settings, temporal, temporalUi: uiPort === null ? '' : `http://127.0.0.1:${uiPort}`, failures };
}

async function migrateTo(databaseUrl: string): Promise<void> {
  const db = openDatabase(openPool(databaseUrl, { max: 1, onIdleError: (error) => say(`database: ${error.message}`) }));
  try {
    await migrate(db);
  } finally {
    await db.destroy();
  }
}

/** Reuses the key from an earlier start in either mode if it is still valid, or creates one. */
async function localApiKey(db: Database, { dataDir, mode }: SingleMachine): Promise<string> {
  for (const earlier of [mode, mode === 'dev' ? 'server' : 'dev'] as const) {
    const kept = readState(dataDir, earlier)?.api_key;
    if (kept !== undefined && (await stillHolds(db, kept))) return kept;
  }
  const taken = await db.selectFrom('api_keys').select('id').where('name', '=', mode).executeTakeFirst();
  const name = taken ? `${mode}-${new Date().toISOString()}` : mode;
  return (await createApiKey(db, { name, createdBy: `system:${mode}` })).key;
}

async function stillHolds(db: Database, key: string): Promise<boolean> {
  try {
    return (await apiKeyAuthenticator(db).authenticate(key)) !== null;
  } catch (error) {
    if (error instanceof ProblemError) return false; // revoked, or of another database
    throw error;
  }
}

/**
 * The log of all roles. It is opened before the settings are complete, so a wrong level is reported later.
 * @param file null for standard output
 */
export function localLog(settings: NodeJS.ProcessEnv, file: string | null): Logger {
  const level = SETTINGS.shape.HOODCLOUD_LOG_LEVEL.catch('info').parse(settings.HOODCLOUD_LOG_LEVEL);
  const base = { instance: `${hostname()}-${process.pid}` };
  if (file === null) return processLog(level, base);
  return processLog(level, base, destination({ dest: openSync(file, 'a', 0o600), sync: false }));
}

export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
