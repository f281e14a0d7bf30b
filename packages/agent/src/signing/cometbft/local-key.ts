import { topLevelString } from '../../discovery/live/top-level-string.ts';
import { readNodeConfig, readSmall } from './node-config.ts';

const DEFAULT_KEY_FILE = 'config/priv_validator_key.json';

/**
 * Whether the node signs as `address` with a key file of its own. A node behind a remote signer may still have that
 * file, but does not use it. Only the file's `address` field is decoded. Never rejects.
 * @returns null if its configuration or key file cannot be read
 */
export async function isLocalKey(address: string, pid: number | null, dataDir?: string): Promise<boolean | null> {
  const config = await readNodeConfig(pid, dataDir);
  if (config === null) return null;
  const setting = (name: string): string | undefined => config.given(name) ?? topLevelSetting(config.toml, name);
  // Forks of Tendermint v0.35 have a table for these settings.
  const table = config.toml.split(/^\[priv-validator\]/m)[1] ?? '';
  if (setting('priv_validator_laddr') || topLevelSetting(table, 'laddr')) return false;
  const file = setting('priv_validator_key_file') ?? topLevelSetting(table, 'key-file') ?? DEFAULT_KEY_FILE;
  const key = await readSmall(config.pathOf(file));
  const found = key && (await topLevelString([key], 'address'));
  key?.fill(0);
  return found === null ? null : found.toUpperCase() === address;
}

/** A string before the first table. The TOML parser would stay in the memory of every idle agent. */
function topLevelSetting(toml: string, name: string): string | undefined {
  const [top = ''] = toml.split(/^[ \t]*\[/m, 1);
  return new RegExp(`^[ \\t\\ufeff]*["']?${name}["']?[ \\t]*=[ \\t]*(["'])(.*?)\\1`, 'm').exec(top)?.[2];
}
