import { join } from 'node:path';
import { isKeyOrSigningState } from '@hoodcloud/domain/node/key-files';
import { programType } from '../../host/file-type.ts';
import { isWithin } from '../../host/resolve-links.ts';
import { isCode, isDocument, isLibrary, type TreeEntry } from './tree-entry.ts';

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
