import { readdir } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { programType } from '../../host/file-type.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { RuntimeError, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { findLayout } from '../cosmovisor/layout.ts';
import type { ReleaseSettings } from '../kinds/release-kind.ts';
import { releasePath } from '../release/release-path.ts';
import { prefixOf } from '../tree/shared-directory.ts';
import { isLibrary, lstatIfThere } from '../tree/tree-entry.ts';

/** An upgrade on a host that keeps each version's binaries in `releases/VERSION`, behind a symlink, as Agave does. */
export interface VersionedRelease {
  /** With the new directory as its `release`, unless the symlink points to this version already. */
  readonly artifact: WantedArtifact;
  /** The archive has its binary where the installed directory has, so it can replace all of it. */
  readonly hasSameShape: boolean;
  /** For the plan. */
  readonly note: string;
}

/**
 * Reads the layout from the disk, so that neither the manifest nor agent.yaml has to describe it.
 * @returns null for any other layout, and if the manifest says `link: follow`
 * @throws RuntimeError `path_refused`, `no_releases_dir`
 */
export async function versionedRelease(
  artifact: WantedArtifact,
  settings: ReleaseSettings,
): Promise<VersionedRelease | null> {
  const { installPath, releasesDir = null, dataDir, configRoots } = settings;
  const { release, versionName, member, layout } = artifact;
  const binary = resolveLinks(installPath);
  const wanted = release?.name ?? versionName;
  if (wanted === undefined || binary === join(installPath) || lstatIfThere(binary) === null) return null;
  const place = await releasePath(installPath, null, wanted);
  const root = place.inside === '' ? prefixOf(binary) : place.oldRoot;
  // `agave-install` links to `releases/VERSION/solana-release`.
  const current = [root, dirname(root)].find(isVersionDirectory);
  if (current === undefined || isWithin(current, place.link) || (await findLayout(installPath)) !== null) return null;
  const holdsState = [dataDir ?? [], configRoots].flat().some((path) => isWithin(current, resolveLinks(path)));
  if (holdsState || !(await hasOtherPrograms(binary))) return null;

  const directory = releasesDir === null ? dirname(current) : resolveLinks(releasesDir);
  const version = release === undefined && !/^v\d/.test(basename(current)) ? wanted.replace(/^v(?=\w)/, '') : wanted;
  const name = join(version, directory === dirname(current) ? relative(current, root) : '');
  const newRoot = join(directory, name);
  // A directory that the operator has prepared and named is used as it is.
  if (release !== undefined && current === root && lstatIfThere(newRoot) !== null) return null;
  const inside = relative(root, binary);
  const hasSameShape = member !== null && relative(prefixOf(`/${member}`), `/${member}`) === inside;
  if (newRoot === root) {
    return release
      ? null
      : { artifact, hasSameShape, note: `${root} already has this version's name, so its files are replaced in place` };
  }
  if (layout === 'directory' && !`/${member}`.endsWith(`/${inside}`)) {
    throw new RuntimeError(
      'path_refused',
      `the archive has its binary at ${member}, but ${root} has it at ${inside}: pack the whole release directory, or remove "layout: directory"`,
    );
  }
  return {
    artifact: { ...artifact, release: { name, directory, anyWithContent: false } },
    hasSameShape,
    note: `the release is installed in ${newRoot}, and ${place.link} is switched to it. Binaries that it does not include keep their old version`,
  };
}

function isVersionDirectory(path: string): boolean {
  return /^(releases|versions)$/.test(basename(dirname(path))) || /^v?\d+(\.\d+)+([-+].*)?$/.test(basename(path));
}

async function hasOtherPrograms(binary: string): Promise<boolean> {
  for (const entry of await readdir(dirname(binary), { withFileTypes: true })) {
    const path = join(dirname(binary), entry.name);
    const isOther = entry.isFile() && path !== binary && !entry.name.startsWith('.') && !isLibrary(path);
    if (isOther && (await programType(path)) !== null) return true;
  }
  return false;
}
