import { existsSync, readFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import type { ServerFlags } from './server-config.ts';
import { ServiceError, unitFile } from './service.ts';
import { readUnit } from './systemd-unit.ts';

const FLAGS: Readonly<Record<string, keyof ServerFlags>> = {
  '--data-dir': 'dataDir',
  '--config': 'config',
  '--config-dir': 'configDir',
  '--advertise': 'advertise',
  '--api-listen': 'apiListen',
  '--gateway-listen': 'gatewayListen',
  '--log-file': 'logFile',
};

/** How a server is started. */
export interface Invocation {
  readonly flags: ServerFlags;
  readonly env: NodeJS.ProcessEnv;
}

export interface InstalledService extends Invocation {
  /** The path of the `hoodcloud` script that the service runs. */
  readonly script: string;
}

/**
 * What `hoodcloud server install` of this or an earlier release set up. The unit is the only record of it.
 * @returns null if no service is installed
 * @throws ServiceError when the unit runs something else
 */
export function installedService(file: string = unitFile()): InstalledService | null {
  if (!existsSync(file)) return null;
  const { command, environment } = readUnit(readFileSync(file, 'utf8'));
  const unreadable = (problem: string): ServiceError =>
    new ServiceError(`ExecStart in ${file} ${problem}. Correct it, or run \`hoodcloud server uninstall\` first.`);
  const at = command.indexOf('server');
  const script = command[at - 1];
  if (script === undefined) throw unreadable('does not run `hoodcloud server`');
  const words = command.slice(at + 1).flatMap((word) => /^(--[\w-]+)=(.*)$/s.exec(word)?.slice(1) ?? word);
  const flags: Partial<Record<keyof ServerFlags, string>> = {};
  for (let index = 0; index < words.length; index += 2) {
    const [flag = '', value] = words.slice(index, index + 2);
    const name = flag.startsWith('--') ? FLAGS[flag] : undefined;
    if (name === undefined || value === undefined) throw unreadable(`has the unknown or incomplete flag ${flag}`);
    flags[name] = value;
  }
  return { script, flags, env: environment };
}

/** The service's flags and variables, except for those that are given again. */
export function keeping(service: Invocation | null, given: Invocation): Invocation {
  if (service === null) return given;
  const { HOODCLOUD_DATA_DIR: dataDir, HOODCLOUD_CONFIG: config } = given.env;
  // The service's Temporal may be on a PATH, or in the cache of a HOME, that this shell does not have.
  const { HOME, PATH } = service.env;
  const folders = [given.env.PATH, PATH].flatMap((path) => path?.split(delimiter) ?? []);
  return {
    flags: { ...service.flags, ...(dataDir && { dataDir }), ...(config && { config }), ...given.flags },
    env: { ...service.env, ...given.env, ...(HOME && { HOME }), PATH: [...new Set(folders)].join(delimiter) },
  };
}

/** For a command that works on a server's data: that of the service, unless another directory is named. */
export function addressing(service: Invocation | null, given: Invocation): Invocation {
  const named = given.flags.dataDir ?? given.env.HOODCLOUD_DATA_DIR;
  return named && resolve(named) !== service?.flags.dataDir ? given : keeping(service, given);
}

/** The command that installs this service from scratch, with any release. */
export function installCommand({ flags, env }: InstalledService): string {
  const variables = Object.entries(env).filter(([name]) => name.startsWith('HOODCLOUD_'));
  const assignments = variables.map(([name, value = '']) => `${name}=${quoted(value)} `).join('');
  return `${assignments}hoodcloud server install ${flagsText(flags)}`;
}

export function quoted(word: string): string {
  return /^[\w./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** The flags as they would be typed, for a message. */
export function flagsText(flags: ServerFlags): string {
  return flagWords(flags).map(quoted).join(' ');
}

export function flagWords(flags: ServerFlags): string[] {
  return Object.entries(FLAGS).flatMap(([flag, name]) =>
    flags[name] && flags[name] !== '-' ? [flag, flags[name]] : [],
  );
}
