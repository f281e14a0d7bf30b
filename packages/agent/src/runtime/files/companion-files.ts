import { dirname, join, relative } from 'node:path';
import type { FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import type { ArchiveEntry, ArchiveToRead } from '../artifacts/archive/archive-entry.ts';
import { readMember } from '../artifacts/archive/member-file.ts';
import { RuntimeError, type WantedFile } from '../contract/runtime-adapter.ts';
import { isSharedDirectory } from '../tree/shared-directory.ts';
import { isDocument, isLibrary, lstatIfThere, someOf } from '../tree/tree-entry.ts';

/**
 * Notices that an archive has new versions of files that are installed next to the binary. Installing only the binary
 * would then leave the node with a mix of two releases.
 */
export class CompanionFiles {
  readonly #archive: ArchiveToRead;
  readonly #member: string;
  readonly #binary: string;
  readonly #hashes: FileHashes;
  /** By their installed paths. */
  readonly changed: WantedFile[] = [];

  constructor(archive: ArchiveToRead, member: string, binary: string, hashes: FileHashes) {
    this.#archive = archive;
    this.#member = member;
    this.#binary = binary;
    this.#hashes = hashes;
  }

  async compare(entry: ArchiveEntry): Promise<void> {
    const path = relative(`/${dirname(this.#member)}`, `/${entry.name}`);
    if (isDocument(path) || (path.startsWith('../') && !isLibrary(path))) return;
    const installed = join(dirname(this.#binary), path);
    if (!lstatIfThere(installed)?.isFile()) return;
    // In /usr/local/bin, another program of the archive is a tool, or a component with rollouts of its own.
    if (isSharedDirectory(dirname(installed)) && !isLibrary(path) && (await programType(installed)) !== null) return;
    if ((await readMember(this.#archive, entry, null)) !== (await this.#hashes.of(installed)))
      this.changed.push({ path: installed, member: entry.name, url: '', checksum: '' });
  }

  /** @throws RuntimeError `release_has_more` */
  requireUnchanged(): void {
    if (this.changed.length === 0) return;
    throw new RuntimeError(
      'release_has_more',
      `${this.#archive.url} also changes ${someOf(this.changed.map(({ path }) => path))}, which would keep the old content next to the new binary: set "layout: directory" in the manifest or list the files in "target_files", or set "layout: file" to install only the binary`,
    );
  }
}
