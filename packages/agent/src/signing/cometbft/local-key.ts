import { realpath, stat } from 'node:fs/promises';
import { dirname, isAbsolute } from 'node:path';
import { topLevelString } from '../../discovery/live/top-level-string.ts';
import { ageMs, readProcess } from '../../host/process-table.ts';
import { readSmall } from '../../host/read-small.ts';
import type { KeySource } from '../../lifecycle/state-file.ts';
import { readNodeConfig } from './node-config.ts';

/** The start of a process is known only roughly. */
export const CLOCK_ERROR_MS = 1_000;
const DEFAULT_KEY_FILE = 'config/priv_validator_key.json';
const DEFAULT_STATE_FILE = 'data/priv_validator_state.json';

/**
 * Whether the node signs as `address` with a key file of its own. A node behind a remote signer may still have that
 * file, but does not use it. Only the file's `address` field is decoded. Never rejects.
 * @returns null if its configuration or key file cannot be read
 */
export async function isLocalKey(address: string, pid: number | null, dataDir?: string): Promise<boolean | null> {
  const source = await liveKeySource(pid, dataDir);
  const file = source && (await readKeyFile(source));
  if (file === null) return null;
  if (file === 'remote') return false;
  if (file.address === address) return true;
  // Either a setting that is not known here names a remote signer, or the file was replaced after the node had read it.
  const process = pid === null ? null : await readProcess(pid).catch(() => null);
  return process !== null && file.changedAtMs > Date.now() - (await ageMs(process)) - CLOCK_ERROR_MS;
}

/** Null if the process has no CometBFT config. Never rejects. */
export async function keySourceOf(pid: number | null, dataDir?: string): Promise<KeySource | null> {
  const source = await liveKeySource(pid, dataDir);
  if (source === null) return null;
  const { home, root } = source;
  const homes = [...(dataDir === undefined ? [] : [dataDir, dirname(dataDir)]), await realpath(home).catch(() => home)];
  return { ...source, home: await lastingPath(home, homes), root: await lastingPath(root, ['/']) };
}

/** The same in paths that end with the process, and that show its own mounts. */
export async function liveKeySource(pid: number | null, dataDir?: string): Promise<KeySource | null> {
  const config = await readNodeConfig(pid, dataDir);
  if (config === null) return null;
  const signer = config.given('priv_validator_laddr');
  return {
    home: config.home,
    root: pid === null ? '/' : `/proc/${pid}/root`,
    keyFile: config.given('priv_validator_key_file'),
    stateFile: config.given('priv_validator_state_file'),
    hasSigner: signer === undefined ? undefined : signer !== '',
  };
}

/** A path through /proc ends with its process, so another path of the same directory is better. */
async function lastingPath(path: string, others: readonly string[]): Promise<string> {
  const identify = (one: string): Promise<string> =>
    stat(one, { bigint: true }).then(
      ({ dev, ino }) => `${dev} ${ino}`,
      () => one,
    );
  const identities = await Promise.all(others.map(identify));
  return others[identities.indexOf(await identify(path))] ?? path;
}

export interface KeyFile {
  /** As the config names it. */
  readonly path: string;
  readonly address: string;
  readonly changedAtMs: number;
}

/** The key that the node would load if it started now; null if that cannot be read. Never rejects. */
export async function readKeyFile({ home, root, keyFile, hasSigner }: KeySource): Promise<KeyFile | 'remote' | null> {
  const toml = (await readSmall(`${home}/config/config.toml`))?.toString();
  if (toml === undefined) return null;
  const table = signerTable(toml);
  if ((hasSigner ?? topLevelSetting(toml, 'priv_validator_laddr')) || topLevelSetting(table, 'laddr')) return 'remote';
  const file =
    keyFile ??
    topLevelSetting(toml, 'priv_validator_key_file') ??
    topLevelSetting(table, 'key-file') ??
    DEFAULT_KEY_FILE;
  const path = `${isAbsolute(file) ? root : home}/${file}`;
  const key = await readSmall(path);
  const found = key && (await topLevelString([key], 'address'));
  key?.fill(0);
  const times = await stat(path).catch(() => null);
  return found === null || times === null
    ? null
    : { path: file, address: found.toUpperCase(), changedAtMs: times.ctimeMs };
}

/** Where the node records its last signature, in the agent's paths. Never rejects. */
export async function signingStatePath({ home, root, stateFile }: KeySource): Promise<string> {
  const toml = (await readSmall(`${home}/config/config.toml`))?.toString() ?? '';
  const file =
    stateFile ??
    topLevelSetting(toml, 'priv_validator_state_file') ??
    topLevelSetting(signerTable(toml), 'state-file') ??
    DEFAULT_STATE_FILE;
  return `${isAbsolute(file) ? root : home}/${file}`;
}

/** Forks of Tendermint v0.35 have a table for these settings. */
function signerTable(toml: string): string {
  return toml.split(/^\[priv-validator\]/m)[1] ?? '';
}

/** A string before the first table. The TOML parser would stay in the memory of every idle agent. */
function topLevelSetting(toml: string, name: string): string | undefined {
  const [top = ''] = toml.split(/^[ \t]*\[/m, 1);
  return new RegExp(`^[ \\t\\ufeff]*["']?${name}["']?[ \\t]*=[ \\t]*(["'])(.*?)\\1`, 'm').exec(top)?.[2];
}
