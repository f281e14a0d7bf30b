import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The root of the work tree. */
export const ROOT = resolve(dirname(fileURLToPath(import.meta.url)), '../..');

/** The build cache. It is outside the work tree, so that clones share it. */
export function cacheDir() {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'hoodcloud-rollout');
}

/**
 * A cache directory that every user can reach. Postgres refuses to run as root and usually cannot reach root's home,
 * so its files go here.
 */
export function sharedCacheDir() {
  const candidates = [cacheDir(), '/var/cache/hoodcloud-rollout'];
  return candidates.find(reachableByAll) ?? join(tmpdir(), 'hoodcloud-rollout');
}

/** Whether every user may traverse `path`. Parts that do not exist yet count as reachable, since we create them. */
export function reachableByAll(path) {
  for (let at = resolve(path); at !== dirname(at); at = dirname(at)) {
    if (existsSync(at) && (statSync(at).mode & 0o001) === 0) return false;
  }
  return true;
}

/** Full path of a binary on PATH, or undefined. */
export function findOnPath(program) {
  for (const folder of (process.env.PATH ?? '').split(delimiter)) {
    const candidate = join(folder, program);
    if (folder && isExecutable(candidate)) return candidate;
  }
  return undefined;
}

/** Whether `path` is a file that may be run. */
export function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false; // missing or not executable
  }
}
