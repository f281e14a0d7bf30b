import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { opendir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { SEALED, type StoredKey } from '@hoodcloud/domain/guards/key-inventory';
import { readSmall } from '../../host/read-small.ts';

/** Of NEAR, Avalanche and Aptos, in or beside the data directory. */
const IDENTITIES = ['validator_key.json', 'staking/staker.crt', 'keys/validator-identity.yaml'];
const KEY_FOLDER = /^(validators?|validator.keys|keys|keystores?|.*wallet.*)$/;
const DEFINITIONS = 'validator_definitions.yml';
/** Above a folder of keys there may be one for the client and one for the network. Chain data lies there too. */
const ABOVE_KEYS = { depth: 2, entries: 50 };
const IN_KEYS = { depth: 3, entries: Number.POSITIVE_INFINITY };
const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';

/** Where a process may find keys, in the agent's paths. */
export interface KeyPlaces {
  readonly dataDir: string;
  /** Directories that have a folder of keys somewhere near their top. */
  readonly homes: readonly string[];
  /** Key files, and folders of them. */
  readonly keys: readonly string[];
}

export interface FoundKey extends StoredKey {
  readonly writtenAtMs: number;
}

/** Lists the validator keys of clients other than CometBFT. It keeps nothing secret, and never rejects. */
export class StoredKeys {
  /** A client can have thousands of keys, and they are listed while it is down. */
  readonly #read = new Map<string, { readonly stamp: string; readonly ids: readonly string[] }>();

  async list({ dataDir, homes, keys }: KeyPlaces): Promise<FoundKey[]> {
    const named = [dataDir, dirname(dataDir)].flatMap((folder) => IDENTITIES.map((name) => join(folder, name)));
    const paths = new Set([...named, ...keys].filter(existsSync));
    for (const home of homes) await collect(home, ABOVE_KEYS, paths);
    for (const folder of keys) await collect(folder, IN_KEYS, paths);
    const found: FoundKey[] = [];
    for (const path of paths) found.push(...(await this.#keysAt(path, keys.includes(path))));
    return found;
  }

  async #keysAt(path: string, isNamed: boolean): Promise<FoundKey[]> {
    const file = await stat(path).catch(() => null);
    if (!file?.isFile()) return [];
    const stamp = `${file.ino} ${file.size} ${file.ctimeMs} ${isNamed}`;
    const known = this.#read.get(path);
    const ids = known?.stamp === stamp ? known.ids : await idsIn(path, isNamed);
    this.#read.set(path, { stamp, ids });
    // A copy may keep its modification time, and `chown` changes neither of these.
    return ids.map((id) => ({ path, id, writtenAtMs: Math.max(file.birthtimeMs, file.mtimeMs) }));
  }
}

async function collect(folder: string, limit: typeof IN_KEYS, paths: Set<string>): Promise<void> {
  const isInKeys = limit.entries === IN_KEYS.entries;
  for (const { name, isFile } of await entriesOf(folder, limit.entries)) {
    const path = join(folder, name);
    if (isInKeys && (name.endsWith('.json') || name === DEFINITIONS)) paths.add(path);
    else if (isFile || name.startsWith('.upgrade')) continue;
    else if (!isInKeys && KEY_FOLDER.test(name)) await collect(path, IN_KEYS, paths);
    else if (limit.depth > 0) await collect(path, { ...limit, depth: limit.depth - 1 }, paths);
  }
}

async function entriesOf(folder: string, most: number): Promise<{ name: string; isFile: boolean }[]> {
  const entries = [];
  try {
    for await (const entry of await opendir(folder)) {
      if (entries.push({ name: entry.name, isFile: entry.isFile() }) >= most) break;
    }
  } catch {
    // It is missing, or no directory.
  }
  return entries;
}

async function idsIn(path: string, isNamed: boolean): Promise<string[]> {
  const isDefinitions = basename(path) === DEFINITIONS;
  const bytes = await readSmall(path, isDefinitions ? 16 << 20 : undefined);
  if (bytes === null) return [];
  try {
    if (isDefinitions) return enabledKeys(bytes.toString());
    if (IDENTITIES.some((name) => path.endsWith(`/${name}`)))
      return [createHash('sha256').update(bytes).digest('hex').slice(0, 16)];
    // A keystore is encrypted, so it may become a string, which cannot be wiped.
    if (bytes.includes('"crypto"') && bytes.includes('"checksum"'))
      return [/"pubkey"\s*:\s*"(?:0x)?([\da-f]{16})/i.exec(bytes.toString())?.[1]?.toLowerCase() ?? SEALED];
    return isNamed ? solanaIdentity(bytes) : [];
  } finally {
    bytes.fill(0);
  }
}

/** Lighthouse loads the keystores that this list enables, wherever they are. */
function enabledKeys(yaml: string): string[] {
  return yaml
    .split(/^[ \t]*- /m)
    .filter((entry) => /^[ \t]*enabled:[ \t]*true/im.test(entry) && entry.includes('local_keystore'))
    .flatMap((entry) => /^[ \t]*voting_public_key:\s*["']?0x([\da-f]{16})/im.exec(entry)?.[1]?.toLowerCase() ?? []);
}

/** A key pair is a list of 64 numbers, whose second half is public. */
function solanaIdentity(bytes: Buffer): string[] {
  let half = 0;
  for (let commas = 0; commas < 32 && half >= 0; commas++) half = bytes.indexOf(',', half + 1);
  const rest = half < 0 ? '' : bytes.subarray(half).toString();
  if (!/^(,\s*\d+\s*){32}\]\s*$/.test(rest)) return [];
  const key = Buffer.from((rest.match(/\d+/g) ?? []).map(Number));
  let text = '';
  for (let left = BigInt(`0x${key.toString('hex')}`); left > 0n; left /= 58n) text = BASE58[Number(left % 58n)] + text;
  return ['1'.repeat(Math.max(0, key.findIndex(Boolean))) + text];
}
