import { createHash } from 'node:crypto';
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { workTreeHash } from '../../../tools/checks/tracked-files.mjs';
import { cached } from '../../../tools/compat/release-libraries.ts';
import { releasePackage } from '../../../tools/compat/release-package.ts';
import { installTarball, packTarball } from '../../package/installed-package.ts';

export interface FixedPackage {
  readonly tarball: string;
  /** The start of the tarball's checksum. */
  readonly hash: string;
  /** Holds the installation and its campaigns. */
  readonly folder: string;
  readonly prefix: string;
}

/**
 * Installs a package in the cache, where later edits of the work tree do not reach it.
 * @param given a tarball or `0.3.0`; by default the work tree is packed
 */
export async function fixPackage(given?: string): Promise<FixedPackage> {
  const tarball =
    given === undefined
      ? await packWorkTree()
      : given === '0.3.0'
        ? await releasePackage(given)
        : resolve(process.env.INIT_CWD ?? '.', given);
  const hash = createHash('sha256').update(readFileSync(tarball)).digest('hex').slice(0, 12);
  const folder = await cached(`drill-${hash}`, async (target) => {
    await installTarball(target, tarball);
    rmSync(join(target, 'cache'), { recursive: true });
  });
  return { tarball, hash, folder, prefix: join(folder, 'prefix') };
}

async function packWorkTree(): Promise<string> {
  const folder = await cached(`drill-package-${await workTreeHash()}`, async (target) => {
    renameSync(await packTarball(target), join(target, 'package.tgz'));
    rmSync(join(target, 'cache'), { recursive: true });
  });
  return join(folder, 'package.tgz');
}
