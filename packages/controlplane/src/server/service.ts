import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { CreatedEnrollmentToken, CreateEnrollmentTokenInput } from '@hoodcloud/contracts/http/enrollment';
import { SETTINGS } from '../config/config-schema.ts';
import { inUse, type LocalState, readState, replaceFile, tryLock } from '../embedded/data-directory.ts';
import { makeDataDirectory } from './private-directory.ts';
import type { ServerConfig, ServerFlags } from './server-config.ts';
import { serverUnit, UNIT_NAME } from './systemd-unit.ts';

const READY_MS = 300_000;
/** What the service needs to find the programs, caches and hoodctl login that this shell finds. None is secret. */
const PASSED_ON = [
  ...['PATH', 'HOME', 'XDG_CACHE_HOME', 'XDG_CONFIG_HOME'],
  ...['HOODCLOUD_TEMPORAL_BIN', 'HOODCLOUD_POSTGRES_NATIVE', 'HOODCLOUD_TEMPORAL_UI_PORT'],
  ...['HOODCLOUD_API_PORT', 'HOODCLOUD_GATEWAY_PORT'],
];

/** The service could not be installed, started or removed. */
export class ServiceError extends Error {
  readonly code = 'SERVICE';
}

const isRoot = (): boolean => process.getuid?.() === 0;

/** How to read the service's log. */
export const journalCommand = (): string => `journalctl ${isRoot() ? '-u' : '--user-unit'} hoodcloud-server`;

export const stopCommand = (): string => `systemctl ${isRoot() ? '' : '--user '}stop hoodcloud-server`;

export const isSetting = (name: string): boolean =>
  name in SETTINGS.shape || name.replace(/_FILE$/, '') in SETTINGS.shape;

/** The words that start this program again. */
export const ownProgram = (): string[] => [process.execPath, ...process.execArgv, realpathSync(process.argv[1] ?? '')];

/**
 * The unit that runs this program with these flags.
 * @throws ServiceError when the environment has settings, which the service would silently run without
 */
export function unitFor(server: ServerConfig, flags: ServerFlags, env: NodeJS.ProcessEnv): string {
  // Many shells have these for other tools.
  const isUnused = (name: string): boolean => name.startsWith('AWS_') && !server.settings.HOODCLOUD_CONFIG_S3_URL;
  const lost = Object.keys(env).filter((name) => env[name] && isSetting(name) && !isUnused(name));
  if (lost.length > 0) {
    const file = server.settingsFile ?? join(server.dataDir, 'settings.yaml');
    throw new ServiceError(`The service does not get this shell's environment. Move ${lost.join(', ')} to ${file}.`);
  }
  const options = {
    '--data-dir': server.dataDir,
    '--config': flags.config || env.HOODCLOUD_CONFIG ? server.settingsFile : null,
    '--config-dir': flags.configDir && server.configDir,
    '--advertise': server.advertise,
    '--api-listen': flags.apiListen,
    '--gateway-listen': flags.gatewayListen,
    '--log-file': flags.logFile && flags.logFile !== '-' ? resolve(flags.logFile) : '-',
  };
  return serverUnit({
    command: [...ownProgram(), 'server', ...Object.entries(options).flatMap(([flag, it]) => (it ? [flag, it] : []))],
    environment: Object.fromEntries(PASSED_ON.flatMap((name) => (env[name] ? [[name, env[name]]] : []))),
    dataDir: server.dataDir,
    system: isRoot(),
  });
}

/**
 * Installs the unit, for the system as root and else for the user, and waits until the server is ready.
 * @throws ServiceError, or DataDirectoryError when a server runs outside the service
 */
export async function installService(dataDir: string, unit: string): Promise<LocalState> {
  await systemctl('show', '--property=Version'); // fails without a manager, before anything is written
  const file = unitFile();
  if (existsSync(file)) await systemctl('stop', UNIT_NAME);
  makeDataDirectory(dataDir);
  const unlock = await tryLock(dataDir);
  if (unlock === null) throw inUse(dataDir);
  await unlock();
  mkdirSync(dirname(file), { recursive: true });
  replaceFile(file, unit, 0o644);
  await systemctl('daemon-reload');
  const earlier = stateWrittenAt(dataDir);
  await systemctl('enable', '--now', UNIT_NAME);
  return untilReady(dataDir, earlier);
}

export async function stopService(): Promise<void> {
  await systemctl('stop', UNIT_NAME);
}

/** A user's services run only during a login, unless lingering is on. @returns whether the service starts at boot */
export async function startAtBoot(): Promise<boolean> {
  if (isRoot()) return true;
  return promisify(execFile)('loginctl', ['--no-ask-password', 'enable-linger']).then(
    () => true,
    () => false,
  );
}

/** Stops and removes the unit. @returns whether there was one */
export async function removeService(): Promise<boolean> {
  if (!existsSync(unitFile())) return false;
  await systemctl('disable', '--now', UNIT_NAME);
  rmSync(unitFile());
  await systemctl('daemon-reload');
  return true;
}

export function unitFile(): string {
  if (isRoot()) return join('/etc/systemd/system', UNIT_NAME);
  return join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'systemd/user', UNIT_NAME);
}

function stateWrittenAt(dataDir: string): number | undefined {
  return statSync(join(dataDir, 'server.json'), { throwIfNoEntry: false })?.mtimeMs;
}

/** @param earlier when the last state was written. One from another boot or machine may have the same process ID. */
async function untilReady(dataDir: string, earlier: number | undefined): Promise<LocalState> {
  for (const deadline = Date.now() + READY_MS; Date.now() < deadline; await sleep(500)) {
    const pid = Number(await systemctl('show', '--property=MainPID', '--value', UNIT_NAME));
    if (pid === 0) break;
    const state = stateWrittenAt(dataDir) === earlier ? null : readState(dataDir, 'server');
    if (state?.pid === pid) return state;
  }
  throw new ServiceError(`The service is installed, but did not become ready. See: ${journalCommand()}`);
}

async function systemctl(...words: string[]): Promise<string> {
  const args = [...(isRoot() ? [] : ['--user']), ...words];
  try {
    return (await promisify(execFile)('systemctl', args)).stdout;
  } catch (cause) {
    const { stderr, message } = cause as Error & { stderr?: string };
    throw new ServiceError(`systemctl ${args.join(' ')} failed: ${stderr?.trim() || message}`, { cause });
  }
}

const TIMEOUT_MS = 60_000;

/**
 * Asks the running server for the line that `hoodctl join-command --uses HOSTS` prints.
 * @throws ServiceError
 */
export async function createJoinLine(url: string, apiKey: string, hosts: number): Promise<string> {
  const request: CreateEnrollmentTokenInput = { max_uses: hosts };
  try {
    const response = await fetch(`${url}${PATHS.enrollmentTokens}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${apiKey}`, 'content-type': 'application/json' },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    return ((await response.json()) as CreatedEnrollmentToken).command;
  } catch (cause) {
    const problem = `The service is running, but gave no join line (${(cause as Error).message}).`;
    throw new ServiceError(`${problem} Run: hoodctl join-command --uses ${hosts}`, { cause });
  }
}
