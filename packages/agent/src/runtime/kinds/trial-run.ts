import { dirname, join, relative } from 'node:path';
import type { FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { requireStarts } from '../artifacts/dry-start.ts';
import { requireExecutable } from '../artifacts/elf-header.ts';
import { findIsolation } from '../artifacts/sandbox/trial-sandbox.ts';
import { type ArtifactHandle, RuntimeError, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { identityOfProcess, ownerOf, type ServiceIdentity } from '../service/service-identity.ts';
import { firstDamaged } from '../tree/copy-tree.ts';
import { readStaged, type StagedRelease } from '../tree/staged-release.ts';
import type { TreeEntry } from '../tree/tree-entry.ts';
import type { ReleaseSettings, Trial } from './release-kind.ts';

/**
 * Runs a release that is not installed yet, as the service's user and with the release's own libraries.
 * @param pid the service's main process; null when none runs
 * @returns what it printed; null unless it exited with 0
 * @throws RuntimeError `not_executable`, `dry_start_failed`
 */
export async function tryRelease(
  trial: Trial,
  { dryStart: wanted, versionArgs }: WantedArtifact,
  settings: ReleaseSettings,
  pid: number | null,
  signal: AbortSignal,
): Promise<string | null> {
  const service = (pid === null ? null : await identityOfProcess(pid)) ?? (await ownerOf(trial.binary));
  const run = async (
    path: string,
    loaderEnv: ServiceIdentity['loaderEnv'],
    directory?: string,
  ): Promise<string | null> => {
    const isScript = (await programType(path)) === 'script';
    const identity = { ...service, loaderEnv: { ...(isScript && service.interpreterEnv), ...loaderEnv } };
    const releaseDirs = directory === undefined ? [] : [directory];
    return requireStarts({ path, wanted: wanted ?? null, versionArgs, identity, releaseDirs, node: settings, signal });
  };
  try {
    return await run(trial.binary, loaderEnvOf(trial, service.loaderEnv), trial.tree ?? trial.roots?.trial);
  } catch (error) {
    if (!isNotExecutable(error) || service.guessed || (await findIsolation(signal)) === null) throw error;
    // A start script may call a program that the trial run cannot see. Then the running release fails here too.
    const installed = resolveLinks(settings.installPath);
    const directory = trial.roots?.installed ?? (trial.tree === undefined ? undefined : dirname(dirname(installed)));
    if (!(await run(installed, service.loaderEnv, directory).then(() => false, isNotExecutable))) throw error;
    return null;
  }
}

function isNotExecutable(error: unknown): boolean {
  return error instanceof RuntimeError && error.code === 'not_executable';
}

/** The directories below `root` that have shared libraries. */
export function libraryDirsOf(root: string, entries: readonly TreeEntry[]): string[] {
  const libraries = entries.filter(({ path }) => /\.so(\.\d+)*$/.test(path));
  return [...new Set(libraries.map(({ path }) => join(root, dirname(path))))];
}

function loaderEnvOf(
  { libraryDirs, unchangedDirs = [], roots }: Trial,
  service: Readonly<Record<string, string>>,
): Record<string, string> {
  const inTrial = (path: string) => {
    const real = path.startsWith('/') ? resolveLinks(path) : path;
    return roots && isWithin(roots.installed, real) ? join(roots.trial, relative(roots.installed, real)) : path;
  };
  const { LD_LIBRARY_PATH = '', LD_PRELOAD = '' } = service;
  const search = [...libraryDirs, ...LD_LIBRARY_PATH.split(':').filter(Boolean).map(inTrial), ...unchangedDirs];
  const preload = LD_PRELOAD.split(/[: ]/).filter(Boolean).map(inTrial);
  return {
    ...(search.length > 0 && { LD_LIBRARY_PATH: search.join(':') }),
    ...(preload.length > 0 && { LD_PRELOAD: preload.join(':') }),
  };
}

/** @throws RuntimeError `artifact_missing` */
export function requireStaged<Kind extends StagedRelease['kind']>(
  { location }: ArtifactHandle,
  kind: Kind,
): Extract<StagedRelease, { kind: Kind }> {
  const staged = readStaged(location);
  if (staged?.kind === kind) return staged as Extract<StagedRelease, { kind: Kind }>;
  throw new RuntimeError('artifact_missing', `${location} was removed: try the upgrade again`);
}

/**
 * Reads every staged file again, and checks that the host can run the programs.
 * @throws RuntimeError `checksum_mismatch`, `wrong_platform`, `not_executable`
 */
export async function verifyStaged(
  tree: string,
  staged: StagedRelease,
  hashes: FileHashes,
  signal: AbortSignal,
): Promise<void> {
  const damaged = await firstDamaged(tree, staged.entries, hashes, signal);
  if (damaged !== null) {
    throw new RuntimeError(
      'checksum_mismatch',
      `${damaged} differs from what was downloaded: the disk is faulty or the file was modified`,
    );
  }
  const binary = join(tree, staged.binary);
  // A start script is checked by its trial run.
  if ((await programType(binary)) !== 'script') await requireExecutable(binary);
  if (staged.kind !== 'tree' || staged.layout !== 'files' || staged.rollback !== null) return;
  for (const entry of staged.entries) {
    const path = join(tree, entry.path);
    if (entry.type !== 'file' || !entry.executable || (await programType(path)) !== 'elf') continue;
    await requireExecutable(path).catch((error: unknown) => {
      throw error instanceof RuntimeError
        ? new RuntimeError(error.code, `${join(staged.root, entry.path)}: ${error.message}`)
        : error;
    });
  }
}
