import { chmod, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncFolder } from '../../../host/atomic-file.ts';
import { BACKUP_FILE_MODE } from '../../backup/backup-manifest.ts';
import { copyTree, setOwnerAndMode } from '../../tree/copy-tree.ts';
import { lstatIfThere } from '../../tree/tree-entry.ts';
import { packageRefused, query } from './dpkg.ts';
import { md5Of } from './kept-files.ts';

/** The fields of dpkg's status file that are not part of a package. */
const STATE_FIELDS = /^(Status|Conffiles|Config-Version|Triggers-\w+):.*\n( .*\n)*/gm;

/**
 * Builds a .deb of an installed package from its files and dpkg's database, because the original is rarely still on the
 * host and a rollback must not need the network.
 * @throws RuntimeError `package_refused`
 */
export async function repack(name: string, deb: string, signal: AbortSignal): Promise<void> {
  const status = await query('dpkg-query', ['--status', name], signal);
  const { unchanged, edited } = await conffilesOf(status);
  const listing = (await query('dpkg-query', ['--listfiles', name], signal)).split('\n');
  if (listing.some((line) => /diverted (by|to)/.test(line))) {
    throw packageRefused(
      `a file of the package ${name} is diverted, so it cannot be backed up: see dpkg-divert --list`,
    );
  }
  const paths = listing.filter((path) => path.startsWith('/') && path !== '/.' && !edited.includes(path));
  // On a merged /usr, a listed directory such as /lib is a symlink.
  const parents = new Set(paths.map(dirname));
  const entries = paths.flatMap((path) => {
    const stats = lstatIfThere(path);
    const type = parents.has(path) || stats?.isDirectory() ? ('directory' as const) : ('file' as const);
    return stats === null ? [] : [{ path: path.slice(1), type }];
  });
  const build = `${deb}.files`;
  await rm(build, { recursive: true, force: true });
  await mkdir(join(build, 'DEBIAN'), { recursive: true });
  await copyTree('/', build, entries, signal);
  await setOwnerAndMode(join(build, 'DEBIAN'), { uid: 0, gid: 0 }, 0o755);
  await writeFile(join(build, 'DEBIAN/control'), status.replaceAll(STATE_FIELDS, ''));
  await writeFile(join(build, 'DEBIAN/conffiles'), unchanged.map((path) => `${path}\n`).join(''));
  for (const file of (await query('dpkg-query', ['--control-list', name], signal)).split('\n')) {
    if (file === '' || file === 'conffiles') continue;
    const original = (await query('dpkg-query', ['--control-path', name, file], signal)).trim();
    await writeFile(join(build, 'DEBIAN', file), await readFile(original));
    await chmod(join(build, 'DEBIAN', file), (lstatIfThere(original)?.mode ?? 0o644) & 0o777);
  }
  await query('dpkg-deb', ['--nocheck', '-Znone', '--build', build, deb], signal);
  await rm(build, { recursive: true });
  await chmod(deb, BACKUP_FILE_MODE);
  await syncFolder(deb);
}

/** An edited one is left out. dpkg would take the edit for the package's version, and overwrite it at the next upgrade. */
async function conffilesOf(status: string): Promise<{ unchanged: string[]; edited: string[] }> {
  const lines = /^Conffiles:\n((?: .*\n)*)/m.exec(status)?.[1] ?? '';
  const found = { unchanged: [] as string[], edited: [] as string[] };
  for (const [, path = '', md5, flag] of lines.matchAll(/^ (.+?) ([0-9a-f]{32}|newconffile)( .+)?$/gm)) {
    const now = await md5Of(path);
    found[now === md5 && flag === undefined ? 'unchanged' : 'edited'].push(path);
  }
  return found;
}
