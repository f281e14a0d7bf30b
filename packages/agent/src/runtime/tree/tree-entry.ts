import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { isKeyOrSigningState } from '@hoodcloud/domain/node/key-files';
import { orNullOn } from '../../errors/agent-error.ts';
import { checksumOf, type FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { isWithin } from '../../host/resolve-links.ts';

/** A file, symlink or directory of a release. `path` is relative to the release's root. */
export type TreeEntry = {
  readonly path: string;
  /** Not the release's code, whatever its name and mode suggest. */
  readonly isData?: true;
} & (
  | { readonly type: 'file'; readonly checksum: string; readonly executable: boolean }
  | { readonly type: 'link'; readonly target: string }
  | { readonly type: 'directory' }
);

const LIBRARY = /\.(jar|dll|node|wasm|so(\.\d+)*)$/;
const DOCUMENT =
  /(^|\/)((readme|licen[cs]e|copying|changelog|changes|notice|authors|upgrading|security|release[-_]notes)[^/]*|[^/]*\.(md|rst|pdf|asc|sig|sha\d+(sum)?))$|(^|\/)(docs?|man|licenses)\//i;

/** The identity of a release: a digest of its sorted paths, modes and contents. Owners differ between hosts. */
export function digestOf(entries: readonly TreeEntry[]): string {
  const lines = entries.filter(({ type }) => type !== 'directory').map(describe);
  return checksumOf(lines.sort().join('\n'));
}

function describe(entry: TreeEntry): string {
  return JSON.stringify([entry.path, contentOf(entry), entry.type === 'file' && entry.executable]);
}

/** Equal for two entries with the same content, whatever their modes. */
export function contentOf(entry: TreeEntry | null | undefined): string | null {
  if (!entry) return null;
  if (entry.type === 'directory') return 'directory';
  return entry.type === 'file' ? entry.checksum : `link to ${entry.target}`;
}

/** What is at `path` below `root` now; null if there is nothing, or a socket, pipe or device. */
export async function entryOnDisk(root: string, path: string, hashes: FileHashes): Promise<TreeEntry | null> {
  const absolute = join(root, path);
  const stats = lstatIfThere(absolute);
  if (stats?.isDirectory()) return { path, type: 'directory' };
  if (stats?.isSymbolicLink()) return { path, type: 'link', target: readlinkSync(absolute) };
  const checksum = stats?.isFile() ? await hashes.of(absolute) : null;
  return stats && checksum !== null ? { path, type: 'file', checksum, executable: (stats.mode & 0o111) !== 0 } : null;
}

/** Synchronous, because hundreds of calls through the thread pool would add to the downtime. */
export function lstatIfThere(path: string): Stats | null {
  return orNullOn(['ENOTDIR'], () => lstatSync(path, { throwIfNoEntry: false })) ?? null;
}

export function isLibrary(path: string): boolean {
  return LIBRARY.test(path);
}

/** Whether a file is text for people, which no node reads. */
export function isDocument(path: string): boolean {
  return DOCUMENT.test(path) && !isLibrary(path);
}

/** Programs and libraries. Some archives mark every file as executable, so known types of data never count. */
export function isCode(entry: TreeEntry): boolean {
  if (entry.type === 'directory' || entry.isData) return false;
  if (isLibrary(entry.path)) return true;
  return (
    entry.type === 'file' &&
    entry.executable &&
    !/\.(json|ya?ml|toml|xml|conf(ig)?|cfg|ini|env|properties|txt|md)$/.test(entry.path)
  );
}

/** A list for a message, cut off after a few names. */
export function someOf(paths: readonly string[], most = 5): string {
  const more = paths.length > most ? ` and ${paths.length - most} more` : '';
  return `${paths.slice(0, most).join(', ')}${more}`;
}

/** Clients have modules with names such as `keystore`. */
const SOURCE = /(^|\/)(node_modules|site-packages)\/|(^|\/)package\.json$|\.([cm]?js|ts|map|pyc?|class|html|css|sql)$/;

/** Whether a path in a release's directory is named like a key or signing state. */
export function isKeyFile(path: string): boolean {
  return isKeyOrSigningState(path) && !SOURCE.test(path) && !isLibrary(path) && !isDocument(path);
}

/** Whether `keep_files` names the path or a directory above it. */
export function isListed(path: string, keepFiles: readonly string[] = []): boolean {
  return keepFiles.some((kept) => isWithin(join(kept, '.'), path));
}

/** Whether the file on the host counts, rather than a release's or a backup's. */
export function isProtected(path: string, keepFiles: readonly string[] = []): boolean {
  return isListed(path, keepFiles) || isKeyFile(path);
}

/**
 * Marks what only looks like the release's code. Some archives make every file executable, so the content decides, and
 * `keep_files` overrides it. A listed directory does not hold back compiled code, which would mix two releases unnoticed.
 * @param tree the directory that has the entries' files
 */
export async function markData(
  tree: string,
  { entries, binary }: { readonly entries: readonly TreeEntry[]; readonly binary: string },
  keepFiles: readonly string[] = [],
): Promise<TreeEntry[]> {
  const isData = async ({ path }: TreeEntry): Promise<boolean> => {
    if (keepFiles.some((kept) => join(kept, '.') === path)) return true;
    if (isLibrary(path)) return false;
    const type = await programType(join(tree, path));
    return type === null || (type === 'script' && isListed(path, keepFiles));
  };
  const marked: TreeEntry[] = [];
  for (const entry of entries) {
    marked.push(isCode(entry) && entry.path !== binary && (await isData(entry)) ? { ...entry, isData: true } : entry);
  }
  return marked;
}
