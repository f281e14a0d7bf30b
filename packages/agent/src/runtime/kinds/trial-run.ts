import { dirname, join, relative } from 'node:path';
import { programType } from '../../host/file-type.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { requireStarts } from '../artifacts/dry-start.ts';
import type { WantedArtifact } from '../contract/runtime-adapter.ts';
import { identityOfProcess, ownerOf } from '../service/service-identity.ts';
import type { TreeEntry } from '../tree/tree-entry.ts';
import type { Trial } from './release-kind.ts';

/**
 * Runs a release that is not installed yet, as the service's user and with the release's own libraries.
 * @param pid the service's main process; null when none runs
 * @throws RuntimeError `not_executable`, `dry_start_failed`
 */
export async function tryRelease(
  trial: Trial,
  { dryStart }: WantedArtifact,
  pid: number | null,
  signal: AbortSignal,
): Promise<void> {
  const service = (pid === null ? null : await identityOfProcess(pid)) ?? (await ownerOf(trial.binary));
  const isScript = (await programType(trial.binary)) === 'script';
  const loaderEnv = { ...(isScript && service.interpreterEnv), ...loaderEnvOf(trial, service.loaderEnv) };
  await requireStarts({ path: trial.binary, wanted: dryStart ?? null, identity: { ...service, loaderEnv }, signal });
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
