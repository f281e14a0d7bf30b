import { existsSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { type Config, ConfigError, readConfig, readDevConfig } from '../config/config.ts';
import { CONFIG_FILE_VARIABLE, settingsFrom } from '../config/config-sources.ts';
import { DataDirectoryError, dataDirOf, postgresFolder } from '../embedded/data-directory.ts';
import { isHostName } from './host-names.ts';

export const SETTINGS_FILE = 'settings.yaml';

/** The flags of `hoodcloud server` and its subcommands. */
export interface ServerFlags {
  readonly config?: string;
  readonly dataDir?: string;
  readonly configDir?: string;
  readonly advertise?: string;
  readonly apiListen?: string;
  readonly gatewayListen?: string;
  readonly logFile?: string;
}

export interface ServerConfig {
  readonly dataDir: string;
  readonly configDir: string;
  /** The settings file in use; null for none. */
  readonly settingsFile: string | null;
  /** The settings of the roles. Those without `DATABASE_URL` or `TEMPORAL_ADDRESS` use the embedded server. */
  readonly settings: Readonly<Record<string, string>>;
  readonly apiListen: string;
  readonly gatewayListen: string;
  /** The name or address that hosts connect to; null to detect it. */
  readonly advertise: string | null;
  /** An external Postgres; null for the embedded one. */
  readonly databaseUrl: string | null;
  readonly temporalUiPort: number | null;
}

/**
 * Flags take precedence over the environment, and that over the settings file.
 * @throws ConfigError, or DataDirectoryError when the directory is another user's
 */
export function readServerConfig(flags: ServerFlags, env: NodeJS.ProcessEnv): ServerConfig {
  // The variables that the dev role has for its directory and ports apply here too.
  const local = readDevConfig({ ...env, HOODCLOUD_GATEWAY_LISTEN: '' });
  const dataDir = dataDirOf('server', flags.dataDir ?? local.dataDir);
  requireOwner(dataDir);
  const usual = join(dataDir, SETTINGS_FILE);
  const settingsFile = flags.config || env[CONFIG_FILE_VARIABLE] || (existsSync(usual) ? usual : null);
  if (env.DATABASE_URL || env.DATABASE_URL_FILE) {
    // Shells often have this variable for another application, whose database must not get our tables.
    throw new ConfigError([
      `DATABASE_URL is set in the environment. Unset it; to use an external Postgres, set it in ${settingsFile ?? usual}`,
    ]);
  }
  const given = settingsFrom(env, settingsFile ?? undefined);
  const apiListen = flags.apiListen ?? given.HOODCLOUD_API_LISTEN ?? `127.0.0.1:${local.apiPort}`;
  const gatewayListen =
    flags.gatewayListen ?? given.HOODCLOUD_GATEWAY_LISTEN ?? local.gatewayListen.replace('127.0.0.1', '0.0.0.0');
  const configDir = resolve(flags.configDir ?? given.HOODCLOUD_CONFIG_DIR ?? join(dataDir, 'chains'));
  const settings = {
    ...given,
    HOODCLOUD_API_LISTEN: listenAddress('--api-listen', apiListen),
    HOODCLOUD_GATEWAY_LISTEN: listenAddress('--gateway-listen', gatewayListen),
    HOODCLOUD_CONFIG_DIR: configDir,
  };
  const { databaseUrl } = validate(settings);
  return {
    dataDir,
    configDir,
    settingsFile: settingsFile && resolve(settingsFile),
    settings,
    apiListen,
    gatewayListen,
    advertise: flags.advertise === undefined ? null : advertisedHost(flags.advertise),
    databaseUrl: given.DATABASE_URL === undefined ? null : databaseUrl,
    temporalUiPort: env.HOODCLOUD_TEMPORAL_UI_PORT ? local.temporalUiPort : null,
  };
}

/** Reports wrong settings before anything is started. The embedded database has no URL yet. */
function validate(settings: Readonly<Record<string, string>>): Config {
  return readConfig({ DATABASE_URL: 'postgres://127.0.0.1/postgres', ...settings });
}

function listenAddress(flag: string, address: string): string {
  const port = /^.+:(\d+)$/.exec(address)?.[1];
  if (port !== undefined && Number(port) <= 65_535) return address;
  throw new ConfigError([`${flag}: "${address}" is not host:port, such as 127.0.0.1:8080 or 0.0.0.0:9090`]);
}

function advertisedHost(given: string): string {
  const host = given.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  if (isIP(host) === 0 ? isHostName(host) : !['0.0.0.0', '::'].includes(host)) return host;
  throw new ConfigError([`--advertise: "${given}" is not a host name or IP address. Give it without a scheme or port`]);
}

/** Postgres opens only its owner's files, and files that root added would lock the owner out. */
function requireOwner(dataDir: string): void {
  if (statSync(dataDir, { throwIfNoEntry: false })?.isDirectory() === false) {
    throw new DataDirectoryError(`The data directory ${dataDir} is a file.`);
  }
  const found = statSync(postgresFolder(dataDir), { throwIfNoEntry: false });
  if (found === undefined || found.uid === (process.getuid?.() ?? found.uid)) return;
  throw new DataDirectoryError(
    `${dataDir} belongs to the user with ID ${found.uid}. Run this command as that user, or choose another --data-dir.`,
  );
}
