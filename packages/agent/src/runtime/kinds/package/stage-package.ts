import { chmod, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { hashFile } from '../../../host/file-hash.ts';
import { requireFreeSpace } from '../../../host/free-space.ts';
import { readTextIfThere } from '../../../host/read-if-there.ts';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { memberMissing } from '../../artifacts/archive/archive-entry.ts';
import { isDebianPackage } from '../../artifacts/archive/archive-format.ts';
import { checkPackageLimits } from '../../artifacts/archive/walk-archive.ts';
import { packageOf } from '../../artifacts/package-owner.ts';
import type { WantedArtifact } from '../../contract/runtime-adapter.ts';
import { syncTree } from '../../tree/copy-tree.ts';
import type { Inventory } from '../../tree/inventory.ts';
import { makeStaging, type StagedPackage, stagingIn, stagingPaths, writeStaged } from '../../tree/staged-release.ts';
import { contentOf, entryOnDisk, isCode, markData, someOf, type TreeEntry } from '../../tree/tree-entry.ts';
import { isReleasePath } from '../allowed-paths.ts';
import type { PackageBackup } from '../release-backup.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { packageRefused, query } from './dpkg.ts';
import { keepFilesOfPackage } from './kept-files.ts';

const SCRIPTS = ['preinst', 'postinst', 'prerm', 'postrm', 'config'];
const DOCUMENTATION = /^usr\/share\/(doc|man|info|lintian)\//;

/**
 * The package that the node is installed from. Changes nothing.
 * @throws RuntimeError `package_refused`
 */
export async function requireInstalledPackage(
  { release, files = [] }: Pick<WantedArtifact, 'release' | 'files'>,
  { installPath }: ReleaseSettings,
): Promise<string> {
  if (release !== undefined || files.length > 0) {
    throw packageRefused(
      'a package decides where its files go: remove "link: replace" and "target_files" from the manifest',
    );
  }
  const name = await packageOf(resolveLinks(installPath));
  if (name !== null) return name;
  throw packageRefused(
    `${installPath} belongs to no package, so a .deb could not be rolled back: install the first one with dpkg`,
  );
}

/**
 * Stages a .deb, and unpacks it for the trial run. The package's identity is the checksum of the .deb.
 * @param from the artifact that it was downloaded for, or the backup that it was copied from
 * @throws RuntimeError `package_refused`, `member_missing`
 */
export async function stagePackage(
  download: string,
  from: WantedArtifact | PackageBackup,
  settings: ReleaseSettings,
  signal: AbortSignal,
): Promise<StagedPackage> {
  const { installPath, hashes } = settings;
  const isBackup = 'debChecksum' in from;
  const name = isBackup ? from.name : await requireInstalledPackage(from, settings);
  const staging = stagingIn(dirname(download), installPath);
  const { tree, deb } = stagingPaths(staging);
  await makeStaging(staging);
  await chmod(staging, 0o700); // until it is accepted, nobody may run a setuid program from it
  await rename(download, deb);
  if (!isBackup && (await isDebianPackage(deb))) await checkPackageLimits({ path: deb, url: from.url, signal });
  const field = async (name: string) => (await query('dpkg-deb', ['--field', deb, name], signal)).trim();
  const [own, kibibytes] = await Promise.all([field('Package'), field('Installed-Size')]);
  if (own !== name) throw packageRefused(`the download is the package ${own}, but ${installPath} belongs to ${name}`);
  await requireFreeSpace(staging, 2 * 1024 * (Number(kibibytes) || 0));
  await rm(tree, { recursive: true });
  await query('dpkg-deb', ['--raw-extract', deb, tree], signal);
  const entries: TreeEntry[] = [];
  for (const found of await readdir(tree, { recursive: true, withFileTypes: true })) {
    const entry = await entryOnDisk(tree, relative(tree, join(found.parentPath, found.name)), hashes);
    if (entry !== null && entry.type !== 'directory') entries.push(entry);
  }
  const shipped = entries.filter(({ path }) => !path.startsWith('DEBIAN/'));
  const binary = binaryAmong(shipped, installPath);
  const files = await markData(tree, { entries: shipped, binary: binary.path }, keepFilesOfPackage(settings));
  if (!isBackup) {
    const paths = files.map(({ path }) => path);
    if (from.member !== null && !paths.includes(from.member)) throw memberMissing(from.url, from.member, paths);
    if (!settings.allowPackages) await requireUnprivileged(name, entries, settings);
  }
  await chmod(staging, 0o755);
  const { checksum } = from;
  const inventory = isBackup ? from.inventory : await inventoryOf(tree, files, binary, checksum);
  const debChecksum = await hashFile(deb, signal);
  const replaces = resolveLinks(installPath);
  const staged: StagedPackage = {
    kind: 'package',
    name,
    checksum,
    debChecksum,
    inventory,
    replaces,
    root: '/',
    binary: binary.path,
    entries: files,
  };
  await syncTree(tree, files);
  await writeStaged(staging, staged);
  return staged;
}

/** Where dpkg puts an entry: /bin may be a symlink, but an installed symlink of the same name is replaced. */
function installedPath(path: string): string {
  return join(resolveLinks(dirname(resolve('/', path))), basename(path));
}

/** Follows the install path through the package's own symlinks. */
function binaryAmong(files: readonly TreeEntry[], installPath: string): TreeEntry {
  const byPath = new Map(files.map((entry) => [installedPath(entry.path), entry]));
  let found = byPath.get(installedPath(installPath)) ?? byPath.get(resolveLinks(installPath));
  for (let links = 0; found?.type === 'link' && links < 8; links++) {
    found = byPath.get(installedPath(resolve('/', dirname(found.path), found.target)));
  }
  if (found?.type === 'file') return found;
  throw packageRefused(
    `the package does not contain ${installPath}: it has ${someOf(files.map(({ path }) => `/${path}`))}`,
  );
}

/** dpkg runs as root, so without the host's permission a package may do no more than a list of files could. */
async function requireUnprivileged(
  name: string,
  entries: readonly TreeEntry[],
  settings: ReleaseSettings,
): Promise<void> {
  const binary = resolveLinks(settings.installPath);
  const reasons: string[] = [];
  for (const { path } of entries) {
    if (path.startsWith('DEBIAN/')) {
      if (SCRIPTS.includes(basename(path))) reasons.push(`runs the script ${basename(path)}`);
    } else if (!DOCUMENTATION.test(path)) {
      const target = resolveLinks(`/${path}`);
      if (target !== binary && !(await isReleasePath(target, settings))) reasons.push(`installs /${path}`);
    }
    if (reasons.length === 3) break;
  }
  if (reasons.length === 0) return;
  throw packageRefused(
    `the package ${name} ${reasons.join(', ')} as root: set "allow_packages: true" for the component in agent.yaml`,
  );
}

/** Only code counts, because operators edit conffiles and dpkg may be set to skip documentation. */
async function inventoryOf(
  tree: string,
  files: readonly TreeEntry[],
  binary: TreeEntry,
  checksum: string,
): Promise<Inventory> {
  const conffiles = ((await readTextIfThere(join(tree, 'DEBIAN/conffiles'))) ?? '').split('\n');
  const code = files.filter(
    (entry) => isCode(entry) && !DOCUMENTATION.test(entry.path) && !conffiles.includes(`/${entry.path}`),
  );
  const home = dirname(installedPath(binary.path));
  const entries = code.map((entry) => ({ ...entry, path: relative(home, installedPath(entry.path)) }));
  return { format: 1, layout: 'package', checksum, binaryChecksum: contentOf(binary), root: '', entries };
}
