import { stat } from 'node:fs/promises';
import { topLevelString } from '../../discovery/live/top-level-string.ts';
import { readNodeConfig, readSmall } from './node-config.ts';

const DEFAULT_KEY_FILE = 'config/priv_validator_key.json';

/**
 * Whether the node signs as `address` with a key file of its own. A node behind a remote signer may still have that
 * file, but does not use it. Only the file's `address` field is decoded. Never rejects.
 * @returns null if its configuration or key file cannot be read
 */
export async function isLocalKey(address: string, pid: number | null, dataDir?: string): Promise<boolean | null> {
  const file = await readKeyFile(pid, dataDir);
  return file === null ? null : file !== 'remote' && file.address === address;
}

export interface KeyFile {
  /** As the config names it. */
  readonly path: string;
  readonly address: string;
  readonly changedAtMs: number;
}

/** The key that the node would load if it started now; null if that cannot be read. Never rejects. */
export async function readKeyFile(pid: number | null, dataDir?: string): Promise<KeyFile | 'remote' | null> {
  const config = await readNodeConfig(pid, dataDir);
  if (config === null) return null;
  const setting = (name: string): string | undefined => config.given(name) ?? topLevelSetting(config.toml, name);
  // Forks of Tendermint v0.35 have a table for these settings.
  const table = config.toml.split(/^\[priv-validator\]/m)[1] ?? '';
  if (setting('priv_validator_laddr') || topLevelSetting(table, 'laddr')) return 'remote';
  const file = setting('priv_validator_key_file') ?? topLevelSetting(table, 'key-file') ?? DEFAULT_KEY_FILE;
  const key = await readSmall(config.pathOf(file));
  const found = key && (await topLevelString([key], 'address'));
  key?.fill(0);
  const times = await stat(config.pathOf(file)).catch(() => null);
  return found === null || times === null
    ? null
    : { path: file, address: found.toUpperCase(), changedAtMs: times.ctimeMs };
}

/** A string before the first table. The TOML parser would stay in the memory of every idle agent. */
function topLevelSetting(toml: string, name: string): string | undefined {
  const [top = ''] = toml.split(/^[ \t]*\[/m, 1);
  return new RegExp(`^[ \\t\\ufeff]*["']?${name}["']?[ \\t]*=[ \\t]*(["'])(.*?)\\1`, 'm').exec(top)?.[2];
}
