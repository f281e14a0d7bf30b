import { execFile } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

/** Files by their relative paths. One that starts like a script or a binary is executable, unless it is a library. */
export type ReleaseFiles = Readonly<Record<string, string | Buffer | { readonly link: string }>>;

const PACKERS = {
  'tar.gz': 'tar -c . | gzip -1',
  'tar.xz': 'tar -c . | xz -0',
  'tar.bz2': 'tar -c . | bzip2 -1',
  'tar.zst': 'tar -c . | zstd -1',
  zip: 'zip -qry ../packed.zip . && cat ../packed.zip',
  deb: 'dpkg-deb --root-owner-group -Zgzip -z1 --build . ../packed.deb >/dev/null && cat ../packed.deb',
} as const;
export type PackedFormat = keyof typeof PACKERS;

export async function writeFiles(root: string, files: ReleaseFiles): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    const path = join(root, name);
    await mkdir(dirname(path), { recursive: true });
    if (typeof content === 'object' && 'link' in content) await symlink(content.link, path);
    else {
      await writeFile(path, content);
      const isProgram = /^(#!|.ELF)/.test(Buffer.from(content).toString('latin1', 0, 4)) && !name.includes('.so');
      await chmod(path, isProgram ? 0o755 : 0o644);
    }
  }
}

/** Packs files with the real tool of a format. */
export async function packFiles(files: ReleaseFiles, format: PackedFormat = 'tar.gz'): Promise<Buffer> {
  const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-pack-'));
  try {
    await writeFiles(join(directory, 'files'), files);
    await promisify(execFile)('sh', ['-ec', `(${PACKERS[format]}) >../out`], { cwd: join(directory, 'files') });
    return await readFile(join(directory, 'out'));
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** The same files below a directory. */
export function below(directory: string, files: ReleaseFiles): ReleaseFiles {
  return Object.fromEntries(Object.entries(files).map(([path, content]) => [`${directory}/${path}`, content]));
}

/** The `DEBIAN/control` of a package. */
export function controlFile(name: string, version: string, moreFields = ''): ReleaseFiles {
  const fields = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: nobody\n${moreFields}`;
  return { 'DEBIAN/control': `${fields}Description: a node for tests\n` };
}

/** A shell command that gives a lab host an empty package database. */
export const INIT_DPKG = `mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates /var/lib/apt/lists/partial /var/cache/apt \\
  /etc/apt/apt.conf.d /etc/apt/preferences.d && touch /var/lib/dpkg/status`;
