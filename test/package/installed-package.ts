import { execFile } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../../tools/bootstrap/paths.mjs';

export interface InstalledPackage {
  /** npm's global prefix. Every user can read it, and it works at any path, such as a bind mount in a lab host. */
  readonly prefix: string;
  /** The installed package's own directory. */
  readonly root: string;
  bin(name: 'hoodcloud' | 'hoodctl' | 'hoodcloud-agent'): string;
  /** The tarball that it was installed from. */
  tarball(): string;
  dispose(): void;
}

/**
 * Runs `npm pack` on the work tree, and `npm install --global` of the tarball into a temporary prefix. To test an
 * existing installation instead, such as one from a git URL, set HOODCLOUD_TEST_PREFIX. Tests that need the tarball
 * look for it beside that directory.
 */
export async function installPackage(): Promise<InstalledPackage> {
  if (process.env.HOODCLOUD_TEST_PREFIX) return installedAt(process.env.HOODCLOUD_TEST_PREFIX, () => undefined);
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-package-'));
  const dispose = (): void => rmSync(folder, { recursive: true, force: true });
  try {
    chmodSync(folder, 0o755);
    return installedAt(await installTarball(folder, await packTarball(folder)), dispose);
  } catch (error) {
    dispose();
    throw error;
  }
}

/** Runs `npm install --global` into `folder`. @returns npm's prefix */
export async function installTarball(folder: string, tarball: string): Promise<string> {
  const prefix = join(folder, 'prefix');
  await npm(folder, 'install', '--global', '--offline', '--prefix', prefix, cacheIn(folder), tarball);
  return prefix;
}

/** Runs `npm pack` on the work tree. @returns the path of the tarball in `folder` */
export async function packTarball(folder: string): Promise<string> {
  // As in the README. Without --silent, npm prints the script's name before that of the tarball.
  return join(folder, (await npm(ROOT, 'pack', '--silent', '--pack-destination', folder, cacheIn(folder))).trim());
}

/** Keeps the large tarball out of the user's cache. */
const cacheIn = (folder: string): string => `--cache=${join(folder, 'cache')}`;

function installedAt(prefix: string, dispose: () => void): InstalledPackage {
  const root = join(prefix, 'lib/node_modules/hoodcloud-rollout');
  const tarball = (): string => {
    const name = readdirSync(dirname(prefix)).find((one) => one.endsWith('.tgz'));
    if (name === undefined) throw new Error(`There is no tarball beside ${prefix}.`);
    return join(dirname(prefix), name);
  };
  return { prefix, root, tarball, bin: (name) => join(prefix, 'bin', name), dispose };
}

async function npm(cwd: string, ...args: string[]): Promise<string> {
  const env = { HOODCLOUD_AGENT_ARCHES: process.arch, ...process.env };
  return (await promisify(execFile)('npm', ['--loglevel=error', ...args], { cwd, env })).stdout;
}
