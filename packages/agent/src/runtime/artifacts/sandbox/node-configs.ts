import { constants, type Stats } from 'node:fs';
import { opendir, realpath, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isKeyOrState } from '../../../host/confined-path.ts';
import { firstBytes } from '../../../host/file-type.ts';
import { isWithin } from '../../../host/resolve-links.ts';

/** Outside `config_roots`, a file in a directory counts as a config only by its name. */
const CONFIG_NAME = /\.(toml|ya?ml|json|conf|config|cfg|ini|xml|properties)$/i;
const SECRET_NAME =
  /jwt|secret|passw|mnemonic|keypair|wallet|(^|[-_.])(node|priv(ate)?[-_]?)?key(\.|$)|^\.env$|^UTC--|^id_|\.p12$/i;
/** Keys under other names: CometBFT's, a keystore, PEM, Solana's list of bytes, and a bare key in hex or base64. */
const SECRET_CONTENT = [
  /"priv_key"\s*:/,
  /"crypto"\s*:\s*\{/i,
  /PRIVATE KEY-----/,
  /^\s*\[(\s*\d{1,3}\s*,){31,}\s*\d{1,3}\s*\]\s*$/,
  /^\s*[\w+/=-]{40,}\s*$/,
  /\0/,
];
const SNIFFED_BYTES = 65_536;
/** A database directory can hold a million files. */
const LIMITS = { depth: 3, entriesPerDirectory: 500, directories: 300, files: 500 } as const;

/** A config file or a directory that the trial run may see. */
export interface ConfigEntry {
  /** Where the node finds it. */
  readonly path: string;
  readonly source: string;
  readonly stats: Stats;
}

/**
 * The node's configs, without anything that is named like a key or reads like one. Directories come before their content.
 * @param roots real paths whose files are all configs
 * @param others real paths, such as the node's home
 */
export async function findConfigs(roots: readonly string[], others: readonly string[]): Promise<ConfigEntry[]> {
  const found = new Map<string, ConfigEntry>();
  const counts = { directories: 0, files: 0 };
  // Breadth first, so that the limits cut off databases and not the configs beside them.
  const queue = [...roots, ...others].map((path) => ({ path, top: path, depth: 0 }));
  for (const { path, top, depth } of queue) {
    const isWanted = depth === 0 || roots.includes(top) || CONFIG_NAME.test(path);
    // What the agent cannot read is missing in the trial run, whose error then names it.
    const entry = found.get(path) ?? (await entryAt(path, top, isWanted).catch(() => null));
    if (entry === null) continue;
    const kind = entry.stats.isDirectory() ? 'directories' : 'files';
    if (!found.has(path) && ++counts[kind] > LIMITS[kind]) continue;
    found.set(path, entry);
    if (kind === 'files' || depth === LIMITS.depth) continue;
    for (const name of await firstNames(path).catch(() => []))
      queue.push({ path: join(path, name), top, depth: depth + 1 });
  }
  return [...found.values()];
}

async function entryAt(path: string, top: string, isWanted: boolean): Promise<ConfigEntry | null> {
  const source = await realpath(path);
  // The node's user can plant links, and the agent reads as root.
  if (!isWithin(top, source) || [path, source].some(isKeyOrState)) return null;
  const stats = await stat(source);
  if (stats.isDirectory())
    return path === top || !basename(path).startsWith('.upgrade-') ? { path, source, stats } : null;
  if (!stats.isFile() || !isWanted || [path, source].some((one) => SECRET_NAME.test(basename(one)))) return null;
  const text = firstBytes(source, SNIFFED_BYTES, constants.O_NOFOLLOW).toString('latin1');
  return SECRET_CONTENT.some((pattern) => pattern.test(text)) ? null : { path, source, stats };
}

async function firstNames(directory: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of await opendir(directory)) {
    if (names.push(name) === LIMITS.entriesPerDirectory) break;
  }
  return names;
}
