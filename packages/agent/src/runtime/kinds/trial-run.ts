import { dirname, join, relative } from 'node:path';
import { programType } from '../../host/file-type.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { requireStarts } from '../artifacts/dry-start.ts';
import { findIsolation } from '../artifacts/sandbox/trial-sandbox.ts';
import { RuntimeError, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { identityOfProcess, ownerOf, type ServiceIdentity } from '../service/service-identity.ts';
import type { TreeEntry } from '../tree/tree-entry.ts';
import type { ReleaseSettings, Trial } from './release-kind.ts';

/**
 * Runs a release that is not installed yet, as the service's user and with the release's own libraries.
 * @param pid the service's main process; null when none runs
 * @throws RuntimeError `not_executable`, `dry_start_failed`
 */
export async function tryRelease(
  trial: Trial,
  { dryStart }: WantedArtifact,
  settings: ReleaseSettings,
  pid: number | null,
  signal: AbortSignal,
): Promise<void> {
  const service = (pid === null ? null : await identityOfProcess(pid)) ?? (await ownerOf(trial.binary));
  const run = async (path: string, loaderEnv: ServiceIdentity['loaderEnv'], directory?: string): Promise<void> => {
    const isScript = (await programType(path)) === 'script';
    const identity = { ...service, loaderEnv: { ...(isScript && service.interpreterEnv), ...loaderEnv } };
    const releaseDirs = directory === undefined ? [] : [directory];
    await requireStarts({ path, wanted: dryStart ?? null, identity, releaseDirs, node: settings, signal });
  };
  try {
    await run(trial.binary, loaderEnvOf(trial, service.loaderEnv), trial.tree ?? trial.roots?.trial);
  } catch (error) {
    if (!isNotExecutable(error) || service.guessed || (await findIsolation(signal)) === null) throw error;
    // A start script may call a program that the trial run cannot see. Then the running release fails here too.
    const installed = resolveLinks(settings.installPath);
    const directory = trial.roots?.installed ?? (trial.tree === undefined ? undefined : dirname(dirname(installed)));
    if (!(await run(installed, service.loaderEnv, directory).then(() => false, isNotExecutable))) throw error;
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
