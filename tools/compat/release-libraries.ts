import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, sharedCacheDir } from '../bootstrap/paths.mjs';
import { linkNodeModules } from '../mutants/copy-tree.mjs';
import { mustRun } from './must-run.ts';

const PREPARE_POSTGRES = "import('./tools/bootstrap/postgres-binaries.mjs').then((it) => it.ensurePostgresBinaries())";

/**
 * Gives the release in `root` the libraries of its lock file.
 * @param cacheName names the directory in which they are installed, once per machine
 * @throws SetupError
 */
export async function provideLibraries(root: string, cacheName: string): Promise<void> {
  linkNodeModules(await cached(cacheName, (target) => install(root, target)), root);
}

async function install(root: string, target: string): Promise<void> {
  cpSync(root, target, { recursive: true });
  await mustRun('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'], target);
  await mustRun(process.execPath, ['--eval', PREPARE_POSTGRES], target);
}

/** A cache directory that `fill` makes once per machine; an unfinished one never has the final name. */
export async function cached(name: string, fill: (directory: string) => Promise<void>): Promise<string> {
  // Under root, the release's Postgres runs as another user, who must reach its binaries.
  const cache = process.getuid?.() === 0 ? sharedCacheDir() : cacheDir();
  const target = join(cache, name);
  if (existsSync(target)) return target;
  mkdirSync(cache, { recursive: true });
  const unfinished = mkdtempSync(`${target}.`);
  try {
    chmodSync(unfinished, 0o755);
    await fill(unfinished);
    renameSync(unfinished, target);
  } catch (error) {
    if (!existsSync(target)) throw error; // otherwise a concurrent run finished first
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
  return target;
}
