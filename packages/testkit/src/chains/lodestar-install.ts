import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { defaultCacheDir } from './go-binaries.ts';

const run = promisify(execFile);

/** It runs without downloading native code, and its chain needs no execution client. */
const VERSION = '1.5.1';
const PARTS =
  'api beacon-node config db fork-choice light-client params reqresp state-transition types utils validator';

const MANIFEST = {
  private: true,
  // Its peer discovery imports lru-cache without declaring it.
  dependencies: { '@chainsafe/lodestar': VERSION, 'lru-cache': '6.0.0' },
  overrides: {
    ...Object.fromEntries(PARTS.split(' ').map((name) => [`@lodestar/${name}`, VERSION])),
    // With two major versions of this package side by side, it cannot listen.
    '@multiformats/multiaddr': '12.5.1',
    // Its own is too old for today's Python.
    'node-gyp': '13.2.0',
  },
};

/** Installs Lodestar from npm, once for each machine. @returns the directory that holds its `node_modules` */
export async function ensureLodestar(): Promise<string> {
  const dir = join(defaultCacheDir(), `lodestar-${VERSION}-node-${process.versions.modules}`);
  if (existsSync(dir)) return dir;
  await mkdir(defaultCacheDir(), { recursive: true });
  const cwd = await mkdtemp(join(defaultCacheDir(), '.build-'));
  const env = { ...process.env, npm_config_nodedir: resolve(process.execPath, '../..') };
  const npm = (...args: string[]): Promise<unknown> =>
    run('npm', [...args, '--prefix', cwd], { cwd, env, maxBuffer: 16 << 20 });
  try {
    await writeFile(join(cwd, 'package.json'), JSON.stringify(MANIFEST));
    await npm('install', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund');
    // The other native modules have fallbacks.
    await npm('rebuild', 'snappy');
    await chmod(cwd, 0o755);
    if (!existsSync(dir)) await rename(cwd, dir);
    return dir;
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
