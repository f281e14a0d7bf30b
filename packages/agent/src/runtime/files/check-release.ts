import { basename, dirname, join, relative } from 'node:path';
import { programType } from '../../host/file-type.ts';
import { requireReplaceable } from '../../host/replaceable.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { requireVerifiable } from '../artifacts/verified-download.ts';
import { findInBackups } from '../backup/file-backup.ts';
import { type AcquireOptions, knownChecksum, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { requireInstalledPackage } from '../kinds/package/stage-package.ts';
import { releaseBackupsOf } from '../kinds/release-backup.ts';
import type { ReleaseSettings } from '../kinds/release-kind.ts';
import type { SingleFile } from '../kinds/single-file.ts';
import { installedRoot, linkedDestination } from '../kinds/tree/destination.ts';
import { destinationOfFiles } from '../kinds/tree/stage-files.ts';
import { shippedIn } from '../kinds/tree/survey-directory.ts';
import { PLAN_FILE } from '../service/plan-file.ts';
import { claimedRelease, inventoryPath, rootOf } from '../tree/inventory.ts';
import { ownFiles } from '../tree/own-files.ts';
import { isSharedDirectory, prefixOf } from '../tree/shared-directory.ts';
import { contentOf, entryOnDisk, isDocument, isLibrary, lstatIfThere, someOf } from '../tree/tree-entry.ts';
import { requireUrl } from './acquire-release.ts';
import { versionedRelease } from './versioned-release.ts';

const NAMED_FILES = 20;

/**
 * Refuses what can be refused without a download. Changes nothing.
 * @returns notes for the plan, which name the operator's files in a release directory
 */
export async function checkRelease(
  artifact: WantedArtifact,
  settings: ReleaseSettings,
  single: SingleFile,
  { signal, backupDirs }: Pick<AcquireOptions, 'signal' | 'backupDirs'>,
): Promise<string[]> {
  const known = knownChecksum(artifact);
  if (known !== null && (await releaseBackupsOf(backupDirs, known)).length > 0) return [];
  const notes = await checkLayout(artifact, settings, single);
  try {
    requireUrl(artifact);
    for (const download of [artifact, ...(artifact.files ?? []).filter(({ url }) => url !== '')]) {
      await requireVerifiable({ download, chain: artifact, policy: settings, signal });
    }
  } catch (error) {
    // A backup makes the download needless. It is looked for last, because that reads the whole binary.
    if (known === null || (await findInBackups(backupDirs, known)) === null) throw error;
  }
  return notes;
}

async function checkLayout(wanted: WantedArtifact, settings: ReleaseSettings, single: SingleFile): Promise<string[]> {
  const versioned = await versionedRelease(wanted, settings);
  const artifact = versioned?.artifact ?? wanted;
  const notes = versioned ? [versioned.note] : [];
  const { layout, member, files, url } = artifact;
  const binary = resolveLinks(settings.installPath);
  if (layout === 'package' || (layout === undefined && /\.deb($|\?)/.test(url))) {
    const name = await requireInstalledPackage(artifact, settings);
    const limit = settings.allowPackages
      ? ''
      : '; without allow_packages in agent.yaml, it is refused if it has maintainer scripts or system files';
    return [`dpkg upgrades the package ${name}${limit}`];
  }
  if (files !== undefined || (versioned !== null && layout !== 'directory')) {
    const { root, link, paths } = await destinationOfFiles(artifact, settings);
    const existing = paths.map((path) => join(root, path)).filter((path) => lstatIfThere(path) !== null);
    for (const path of link === null ? existing : [link.path]) await requireReplaceable(path);
    return notes;
  }
  const runsScript = lstatIfThere(binary)?.isFile() && (await programType(binary)) === 'script';
  if (
    member !== null &&
    (layout === 'directory' || (layout === undefined && runsScript && basename(member) === basename(binary)))
  ) {
    return [...notes, ...(await checkDirectory(artifact, member, settings))];
  }
  await single.requirePlace(artifact, knownChecksum(artifact));
  return [];
}

async function checkDirectory(
  { release }: WantedArtifact,
  member: string,
  settings: ReleaseSettings,
): Promise<string[]> {
  const { installPath, hashes } = settings;
  const binary = resolveLinks(installPath);
  installedRoot(installPath, basename(member));
  const installed = await claimedRelease(installPath, hashes);
  // Only the archive tells for certain which directory it replaces.
  const usual = isSharedDirectory(prefixOf(binary)) ? dirname(binary) : prefixOf(binary);
  const assumed = installed?.inventory?.layout === 'directory' ? rootOf(binary, installed.inventory) : usual;
  const link = release && (await linkedDestination(settings, release, relative(assumed, binary))).link;
  await requireReplaceable(link?.path ?? binary);
  const root = link?.oldRoot ?? assumed;
  const shipped = shippedIn(root, installed);
  const others = ownFiles(root, [
    PLAN_FILE,
    ...[binary, inventoryPath(binary)].map((path) => relative(root, path)),
    ...(shipped?.keys() ?? []),
  ]);
  if (shipped === null) {
    const named = others.filter((path) => !isLibrary(path) && !isDocument(path));
    const kept = named.length === 0 ? 'files' : someOf(named, NAMED_FILES);
    return [
      `${root} was not installed by the agent. What the new release does not replace is kept (${kept}), except old libraries. Copies of replaced files are never deleted; keep_files in agent.yaml protects a file`,
    ];
  }
  const edited: string[] = [];
  for (const [path, entry] of shipped) {
    const found = contentOf(await entryOnDisk(root, path, hashes));
    if (found !== null && found !== contentOf(entry)) edited.push(path);
  }
  return [
    ...(others.length > 0
      ? [`these files in ${root} are not the release's, and are kept: ${someOf(others, NAMED_FILES)}`]
      : []),
    ...(edited.length > 0
      ? [
          `these files in ${root} were changed on the host: ${someOf(edited, NAMED_FILES)}. If the new release changes one too, list it in keep_files or set "drift: overwrite"`,
        ]
      : []),
  ];
}
