import { readFile, stat } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { optionValues } from '../../discovery/commands/arguments.ts';
import { topLevelString } from '../../discovery/live/top-level-string.ts';

const MAX_FILE_BYTES = 1 << 20;
const DEFAULT_KEY_FILE = 'config/priv_validator_key.json';
/** In a container, an init process and a script may stand above the node. */
const WRAPPERS = 3;

interface Invocation {
  readonly args: readonly string[];
  readonly environment: readonly string[];
}

/**
 * Whether the node signs as `address` with a key file of its own. A node behind a remote signer may still have that
 * file, but does not use it. Only the file's `address` field is decoded. Never rejects.
 * @returns null if its configuration or key file cannot be read
 */
export async function isLocalKey(address: string, pid: number | null, dataDir?: string): Promise<boolean | null> {
  const { args, environment } = await invocationOf(pid, WRAPPERS);
  // Each chain gives its variables a prefix of its own.
  const given = (name: string): string[] => [
    ...optionValues(args, name).flatMap((value) => value ?? []),
    ...environment.flatMap((line) => new RegExp(`^\\w+${name.toUpperCase()}=(.+)`).exec(line)?.[1] ?? []),
  ];
  // A container's paths are not the host's.
  const asItSees = (path: string): string =>
    pid === null ? path : `/proc/${pid}/${isAbsolute(path) ? 'root' : 'cwd'}/${path}`;
  const homes = [...given('home').map(asItSees), ...(dataDir === undefined ? [] : [dataDir, dirname(dataDir)])];
  for (const home of homes) {
    const config = (await readSmall(`${home}/config/config.toml`))?.toString();
    if (config === undefined) continue;
    const setting = (name: string): string | undefined => given(name)[0] ?? topLevelSetting(config, name);
    // Forks of Tendermint v0.35 have a table for these settings.
    const table = config.split(/^\[priv-validator\]/m)[1] ?? '';
    if (setting('priv_validator_laddr') || topLevelSetting(table, 'laddr')) return false;
    const file = setting('priv_validator_key_file') ?? topLevelSetting(table, 'key-file') ?? DEFAULT_KEY_FILE;
    const key = await readSmall(isAbsolute(file) ? asItSees(file) : `${home}/${file}`);
    const found = key && (await topLevelString([key], 'address'));
    key?.fill(0);
    return found === null ? null : found.toUpperCase() === address;
  }
  return null;
}

/** The arguments and variables of a process and its descendants, whose own take precedence. */
async function invocationOf(pid: number | null, depth: number): Promise<Invocation> {
  if (pid === null) return { args: [], environment: [] };
  const words = async (file: string, separator: string): Promise<string[]> =>
    (await readSmall(join('/proc', String(pid), file)))?.toString().split(separator).slice(0, -1) ?? [];
  const children = depth === 0 ? [] : await words(`task/${pid}/children`, ' ');
  const below = await Promise.all(children.map((child) => invocationOf(Number(child), depth - 1)));
  return {
    args: [...(await words('cmdline', '\0')), ...below.flatMap(({ args }) => args)],
    environment: [...below.flatMap(({ environment }) => environment), ...(await words('environ', '\0'))],
  };
}

/** A string before the first table. The TOML parser would stay in the memory of every idle agent. */
function topLevelSetting(toml: string, name: string): string | undefined {
  const [top = ''] = toml.split(/^[ \t]*\[/m, 1);
  return new RegExp(`^[ \\t\\ufeff]*["']?${name}["']?[ \\t]*=[ \\t]*(["'])(.*?)\\1`, 'm').exec(top)?.[2];
}

/** Null unless it is a small regular file that can be read. A pipe, as some vaults provide, is the node's to read. */
async function readSmall(path: string): Promise<Buffer | null> {
  const found = await stat(path).catch(() => null);
  return found?.isFile() && found.size <= MAX_FILE_BYTES ? readFile(path).catch(() => null) : null;
}
