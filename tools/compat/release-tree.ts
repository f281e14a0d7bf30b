import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheDir, ROOT, sharedCacheDir } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { linkNodeModules } from '../mutants/copy-tree.mjs';

/** The release whose users and data every later commit must support. */
export const RELEASE = { version: '0.1.0', commit: '76bc46c3fec18735f1d1cf8aae1ca60688f537e5' } as const;

export interface ReleaseTree {
  readonly root: string;
  dispose(): void;
}

const PREPARE_POSTGRES = "import('./tools/bootstrap/postgres-binaries.mjs').then((it) => it.ensurePostgresBinaries())";

type LockedPackages = Record<string, { version?: string; link?: boolean }>;

/**
 * Extracts the release from git history into a temporary directory, ready to run with its own workspace packages.
 * @throws SetupError when the history lacks the release, or its dependencies cannot be installed
 */
export async function checkOutRelease(repository: string = ROOT): Promise<ReleaseTree> {
  await requireHistory(repository);
  const root = mkdtempSync(join(tmpdir(), 'hoodcloud-release-'));
  const dispose = () => rmSync(root, { recursive: true, force: true });
  try {
    chmodSync(root, 0o755);
    await extract(repository, root);
    const reusable = sameLibraries(lockOf(root), lockOf(repository));
    linkNodeModules(reusable ? repository : await installRelease(repository), root);
    return { root, dispose };
  } catch (error) {
    dispose();
    throw error;
  }
}

/** Whether `current` has every library of `release` at the same version and path. */
export function sameLibraries(release: LockedPackages, current: LockedPackages): boolean {
  return Object.entries(release)
    .filter(([path, { link }]) => path.includes('node_modules/') && !link)
    .every(([path, { version }]) => current[path]?.version === version);
}

function lockOf(root: string): LockedPackages {
  return JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
}

async function requireHistory(repository: string): Promise<void> {
  const git = (...args: string[]) => runCollected('git', args, { cwd: repository });
  if ((await git('cat-file', '-e', `${RELEASE.commit}^{tree}`)).code === 0) return;
  const missing = `Release ${RELEASE.version} (commit ${RELEASE.commit.slice(0, 7)}) is not in this git history`;
  const shallow = (await git('rev-parse', '--is-shallow-repository')).stdout.trim() === 'true';
  throw shallow
    ? new SetupError(`${missing}: the clone is shallow.`, 'run `git fetch --unshallow`, or clone with full history.')
    : new SetupError(`${missing}.`, 'run this in a git clone of the project with its full history.');
}

async function extract(repository: string, target: string): Promise<void> {
  const archive = join(target, 'release.tar');
  await mustRun('git', ['archive', '--output', archive, RELEASE.commit], repository);
  await mustRun('tar', ['-xf', archive], target);
  rmSync(archive);
}

/** Installs the release's own lock file once per machine. @returns the directory that holds its node_modules */
async function installRelease(repository: string): Promise<string> {
  // Under root, the release's Postgres runs as another user, who must reach its binaries.
  const cache = process.getuid?.() === 0 ? sharedCacheDir() : cacheDir();
  const target = join(cache, `release-${RELEASE.commit.slice(0, 7)}`);
  if (existsSync(target)) return target;
  mkdirSync(cache, { recursive: true });
  const unfinished = mkdtempSync(`${target}.`);
  try {
    chmodSync(unfinished, 0o755);
    await extract(repository, unfinished);
    await mustRun('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'], unfinished);
    await mustRun(process.execPath, ['--eval', PREPARE_POSTGRES], unfinished);
    renameSync(unfinished, target);
  } catch (error) {
    if (!existsSync(target)) throw error; // otherwise a concurrent run finished the same install first
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
  return target;
}

async function mustRun(program: string, args: string[], cwd: string): Promise<void> {
  const { code, output } = await runCollected(program, args, { cwd });
  if (code === 0) return;
  throw new SetupError(
    `${program} ${args[0]} failed for release ${RELEASE.version}:\n${output.trimEnd()}`,
    'fix the error above and run this again.',
  );
}
