import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, sharedCacheDir } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { linkNodeModules } from '../mutants/copy-tree.mjs';
import { mustRun } from './must-run.ts';

interface Locked {
  readonly version?: string;
  readonly integrity?: string;
  readonly link?: boolean;
  readonly hasInstallScript?: boolean;
}
type LockedPackages = Record<string, Locked>;

const PREPARE_POSTGRES = "import('./tools/bootstrap/postgres-binaries.mjs').then((it) => it.ensurePostgresBinaries())";
/** Not scoped and not nested: such a package can be added without writing through a link into today's libraries. */
const TOP_LEVEL = /^node_modules\/[^/]+$/;

/**
 * Gives the release in `root` the libraries of its lock file, from those installed in `repository` where it can.
 * @param cacheName names the directory for a full install
 * @throws SetupError
 */
export async function provideLibraries(root: string, repository: string, cacheName: string): Promise<void> {
  const locked = lockOf(root);
  const dropped = droppedLibraries(locked, lockOf(repository));
  if (dropped === null) return linkNodeModules(await cached(cacheName, (target) => install(root, target)), root);
  linkNodeModules(repository, root);
  for (const path of dropped) {
    const spec = `${path.replace('node_modules/', '')}@${locked[path]?.version}`;
    const fetched = await cached(`npm-${spec}`, (target) => fetchPackage(spec, locked[path]?.integrity, target));
    rmSync(join(root, path), { force: true });
    cpSync(join(fetched, 'package'), join(root, path), { recursive: true });
  }
}

/** The libraries of `release` that `current` lacks; null if a full install is needed instead. */
export function droppedLibraries(release: LockedPackages, current: LockedPackages): string[] | null {
  const differing = Object.entries(release).filter(
    ([path, { link, version }]) => path.includes('node_modules/') && !link && current[path]?.version !== version,
  );
  const simple = differing.every(([path, it]) => !(path in current) && TOP_LEVEL.test(path) && !it.hasInstallScript);
  return simple ? differing.map(([path]) => path) : null;
}

function lockOf(root: string): LockedPackages {
  return JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
}

async function install(root: string, target: string): Promise<void> {
  cpSync(root, target, { recursive: true });
  await mustRun('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'], target);
  await mustRun(process.execPath, ['--eval', PREPARE_POSTGRES], target);
}

async function fetchPackage(spec: string, integrity: string | undefined, target: string): Promise<void> {
  const [packed] = JSON.parse(await mustRun('npm', ['pack', '--json', '--prefer-offline', spec], target));
  if (packed.integrity !== integrity) {
    throw new SetupError(
      `${spec} does not match its hash in the release's lock file.`,
      'check which registry npm uses.',
    );
  }
  mkdirSync(join(target, 'package'));
  await mustRun('tar', ['-xzf', packed.filename, '--strip-components=1', '-C', 'package'], target);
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
