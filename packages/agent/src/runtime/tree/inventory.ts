import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { orNullOn } from '../../errors/agent-error.ts';
import { checksumOf, type FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { parseJson } from '../../host/record-file.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { contentOf, entryOnDisk, isCode, isKeyFile, lstatIfThere, type TreeEntry } from './tree-entry.ts';

/**
 * The list of a release's files. It is stored next to the binary and installed with it, so it stays true when a symlink
 * is moved by hand or by Cosmovisor. A single binary has none.
 */
export interface Inventory {
  readonly format: 1;
  readonly layout: 'files' | 'directory' | 'package';
  /** The release's identity, which is reported to the control plane. */
  readonly checksum: string;
  /** `sha256:<hex>` of the binary. The inventory does not apply to any other. Null while dpkg is installing. */
  readonly binaryChecksum: string | null;
  /** From the binary's directory to the directory that the entries' paths start from. */
  readonly root: string;
  readonly entries: readonly TreeEntry[];
}

/** What is installed at an install path. */
export interface InstalledRelease {
  /** The inventory's checksum, or that of the binary if there is no inventory. Modified code gives another one. */
  readonly checksum: string;
  /** The install path with its symlinks resolved. */
  readonly binary: string;
  readonly binaryChecksum: string;
  readonly inventory: Inventory | null;
}

export function inventoryPath(binary: string): string {
  return join(dirname(binary), `.${basename(binary)}.release.json`);
}

export function rootOf(binary: string, { root }: Inventory): string {
  return join(dirname(binary), root);
}

/** `sha256:<hex>` that identifies what is installed; null if nothing is. */
export async function releaseChecksum(installPath: string, hashes: FileHashes): Promise<string | null> {
  return (await identifyRelease(installPath, hashes))?.checksum ?? null;
}

export async function identifyRelease(installPath: string, hashes: FileHashes): Promise<InstalledRelease | null> {
  const claimed = await claimedRelease(installPath, hashes);
  return claimed && checked(claimed, hashes);
}

/** The release according to its binary and inventory alone. */
export async function claimedRelease(installPath: string, hashes: FileHashes): Promise<InstalledRelease | null> {
  const binary = resolveLinks(installPath);
  const binaryChecksum = await hashes.of(binary);
  if (binaryChecksum === null) return null;
  const found = readInventory(binary);
  const inventory = found !== null && (found.binaryChecksum ?? binaryChecksum) === binaryChecksum ? found : null;
  return { checksum: inventory?.checksum ?? binaryChecksum, binary, binaryChecksum, inventory };
}

/** Data files of a directory do not count: operators edit them, and some nodes rewrite them. */
async function checked(release: InstalledRelease, hashes: FileHashes): Promise<InstalledRelease> {
  const { binary, inventory } = release;
  if (inventory === null) return release;
  const root = rootOf(binary, inventory);
  const changes: (string | null)[] = [];
  for (const entry of inventory.entries) {
    if (inventory.layout === 'directory' && !isCode(entry)) continue;
    if (entry.type === 'file' && hashes.cached(`${root}/${entry.path}`) === entry.checksum) continue;
    // Inventories of release 0.2.0 took an executable sample of a key for code.
    const isKey =
      inventory.layout !== 'files' && isKeyFile(entry.path) && lstatIfThere(join(root, entry.path))?.isFile();
    if (isKey && (await programType(join(root, entry.path))) === null) continue;
    const now = contentOf(await entryOnDisk(root, entry.path, hashes));
    if (now !== contentOf(entry)) changes.push(entry.path, now);
  }
  return changes.length === 0
    ? release
    : { ...release, checksum: checksumOf(JSON.stringify([release.checksum, changes])) };
}

const parsed = new Map<string, Inventory | null>();
const MAX_PARSED = 32;

/** A damaged inventory counts as none, so the node shows as drifted and can still be upgraded. */
function readInventory(binary: string): Inventory | null {
  const path = inventoryPath(binary);
  const stats = lstatIfThere(path);
  if (!stats?.isFile()) return null;
  const key = `${stats.dev}:${stats.ino}:${stats.size}:${stats.ctimeMs}`;
  if (!parsed.has(key)) {
    if (parsed.size >= MAX_PARSED) parsed.clear();
    parsed.set(key, parse(path));
  }
  return parsed.get(key) ?? null;
}

function parse(path: string): Inventory | null {
  const inventory = parseJson<Inventory>(orNullOn(['ENOENT'], () => readFileSync(path, 'utf8')) ?? 'null');
  if (inventory?.format !== 1 || typeof inventory.root !== 'string' || !Array.isArray(inventory.entries)) return null;
  return inventory.entries.every((entry) => typeof entry?.path === 'string') ? inventory : null;
}
