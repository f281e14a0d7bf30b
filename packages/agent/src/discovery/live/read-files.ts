import { constants, type FileHandle, open, realpath, stat } from 'node:fs/promises';
import { programType } from '../../host/file-type.ts';
import type { Account, FileFacts } from '../facts/host-facts.ts';
import { topLevelString } from './top-level-string.ts';

const MAX_BYTES = 1 << 20;

export async function fileFacts(path: string): Promise<FileFacts | null> {
  try {
    const stats = await stat(path);
    const isProgram = stats.isFile() && (stats.mode & 0o111) !== 0;
    const kind = stats.isDirectory() ? 'directory' : ((isProgram ? await programType(path) : null) ?? 'data');
    return { kind, realPath: path.startsWith('/proc/') ? path : await realpath(path), uid: stats.uid };
  } catch {
    return null; // a unit may name any path, and one that cannot be examined is no evidence
  }
}

export function readAs(path: string, account: Account): Promise<Buffer | null> {
  return withFile(path, account, async (file, size) => (size > MAX_BYTES ? null : file.readFile()));
}

export function readJsonString(path: string, key: string, account: Account): Promise<string | null> {
  return withFile(path, account, (file) => topLevelString(file.createReadStream({ autoClose: false }), key));
}

export function goModuleVersion(path: string, module: string, account: Account): Promise<string | null> {
  return withFile(path, account, async (file) => {
    let rest = '';
    for await (const chunk of file.createReadStream({ autoClose: false, encoding: 'latin1' })) {
      const text = rest + chunk;
      const [, name = '', version = ''] = /\nmod\t(\S{1,200})\t(\S{1,100})\t/.exec(text) ?? [];
      // Neither "(devel)" nor a pseudo-version is a release.
      if (name.replace(/\/v\d+$/, '') === module) return /^v[\d.]+(-[a-z]+\.?\d*)?$/.test(version) ? version : null;
      rest = text.slice(-400);
    }
    return null;
  });
}

/** A service chooses the paths, so it must not get root to read a private file of another user, or wait on a pipe. */
async function withFile<Result>(
  path: string,
  { uid }: Account,
  read: (file: FileHandle, size: number) => Promise<Result | null>,
): Promise<Result | null> {
  if (!(await stat(path).catch(() => null))?.isFile()) return null;
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(() => null);
  if (file === null) return null;
  try {
    const stats = await file.stat();
    const isShared = (stats.mode & 0o044) !== 0;
    return stats.isFile() && (uid === 0 || stats.uid === uid || isShared) ? await read(file, stats.size) : null;
  } finally {
    await file.close();
  }
}
