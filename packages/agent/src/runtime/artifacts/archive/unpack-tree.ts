import { link, mkdir, open, stat, symlink } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { programType } from '../../../host/file-type.ts';
import { requireFreeSpace } from '../../../host/free-space.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { ancestorsOf } from '../../../host/resolve-links.ts';
import type { TreeEntry } from '../../tree/tree-entry.ts';
import {
  type ArchiveEntry,
  type ArchiveToRead,
  archiveRefused,
  entryName,
  leavesFolder,
  readMember,
  requireRegularFile,
} from './archive-entry.ts';
import { ArchiveLimits } from './archive-limits.ts';
import { walkArchive } from './walk-archive.ts';

/** Resource forks that the archiver of macOS adds next to the top directory. */
const MAC_METADATA = /^(__MACOSX(\/|$)|\._[^/]*$)/;

/**
 * Unpacks a whole archive into an existing, empty directory. Owners, times and special mode bits are not taken from the
 * archive, and nothing is fsynced. The caller removes the directory after a failure.
 * @returns the entries, each after its directory
 * @throws RuntimeError `archive_unsupported`, `archive_refused`; HostError `disk_full`
 */
export async function unpackTree(archive: ArchiveToRead, directory: string): Promise<TreeEntry[]> {
  const tree = new TreeWriter(archive, directory, new ArchiveLimits(archive.url, (await stat(archive.path)).size));
  return explainingHostErrors(`unpack ${archive.url} to ${directory}`, async () => {
    await walkArchive(archive, (entry) => tree.add(entry));
    return tree.finish();
  });
}

class TreeWriter {
  readonly #archive: ArchiveToRead;
  readonly #directory: string;
  readonly #limits: ArchiveLimits;
  readonly #entries = new Map<string, TreeEntry>();

  constructor(archive: ArchiveToRead, directory: string, limits: ArchiveLimits) {
    this.#archive = archive;
    this.#directory = directory;
    this.#limits = limits;
  }

  async add(entry: ArchiveEntry): Promise<void> {
    const { name: path, type } = entry;
    if (path === '' || MAC_METADATA.test(path)) return;
    this.#limits.checkEntries(this.#entries.size); // with the directories that only the names imply
    for (const parent of ancestorsOf(path).toReversed()) await this.#addDirectory(parent);
    if (type === 'directory') return this.#addDirectory(path);
    if (this.#entries.has(path)) throw this.#refused(`it contains "${path}" twice`);
    if (type === 'other') throw this.#refused(`"${path}" is ${entry.description}, which a release cannot contain`);
    const add = { file: this.#file, symlink: this.#symlink, hardlink: this.#hardlink }[type];
    this.#entries.set(path, await add.call(this, entry));
  }

  /** Symlinks are made last, so that nothing is ever written through one. */
  async finish(): Promise<TreeEntry[]> {
    const entries = [...this.#entries.values()];
    for (const entry of entries) {
      if (entry.type === 'link') await symlink(entry.target, join(this.#directory, entry.path));
    }
    return entries;
  }

  async #addDirectory(path: string): Promise<void> {
    const known = this.#entries.get(path);
    if (known?.type === 'directory') return;
    if (known !== undefined) throw this.#refused(`"${path}" is both a directory and a ${known.type}`);
    await mkdir(join(this.#directory, path));
    this.#entries.set(path, { path, type: 'directory' });
  }

  async #file(entry: ArchiveEntry): Promise<TreeEntry> {
    requireRegularFile(this.#archive.url, entry);
    await requireFreeSpace(this.#directory, entry.sizeBytes, 4);
    const target = join(this.#directory, entry.name);
    const file = await open(target, 'wx', 0o600);
    const checksum = await readMember(this.#archive, entry, file).finally(() => file.close());
    const executable = entry.mode === null ? (await programType(target)) !== null : (entry.mode & 0o111) !== 0;
    return { path: entry.name, type: 'file', checksum, executable };
  }

  async #symlink({ name: path, target: read }: ArchiveEntry): Promise<TreeEntry> {
    const target = await read();
    if (target === '' || isAbsolute(target) || leavesFolder(join(dirname(path), target))) {
      throw this.#refused(`"${path}" is a symlink to "${target}", which is outside the archive`);
    }
    return { path, type: 'link', target };
  }

  async #hardlink({ name: path, target }: ArchiveEntry): Promise<TreeEntry> {
    const original = this.#entries.get(entryName(await target()));
    if (original?.type !== 'file') throw this.#refused(`"${path}" is a hard link to a file that it does not contain`);
    await link(join(this.#directory, original.path), join(this.#directory, path));
    return { ...original, path };
  }

  #refused(why: string): Error {
    return archiveRefused(this.#archive.url, why);
  }
}
