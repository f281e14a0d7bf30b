import { type ArchiveToRead, type EntryVisitor, explainArchiveError } from './archive-entry.ts';
import { archiveFormat } from './archive-format.ts';
import { decompress, outputOf } from './decompress.ts';
import { walkTar } from './walk-tar.ts';
import { walkZip } from './walk-zip.ts';

/**
 * Visits every entry of an archive in one streaming pass, and stops at the first failure.
 * @throws RuntimeError `archive_unsupported`, `archive_refused`, and what the visitor throws
 */
export async function walkArchive(archive: ArchiveToRead, visit: EntryVisitor): Promise<void> {
  const format = await archiveFormat(archive.path, archive.url);
  try {
    await (format === 'zip' ? walkZip(archive, visit) : walkTar(archive, decompress(archive.path, format), visit));
  } catch (error) {
    throw explainArchiveError(error, archive.url, archive.signal);
  }
}

/**
 * Holds both archives inside a .deb to the limits of any other, because dpkg has none. Writes nothing.
 * @throws RuntimeError `archive_refused`
 */
export async function checkPackageLimits(deb: ArchiveToRead): Promise<void> {
  try {
    for (const part of ['--ctrl-tarfile', '--fsys-tarfile']) {
      await walkTar(deb, outputOf(['dpkg-deb', part], deb.path), async () => undefined);
    }
  } catch (error) {
    throw explainArchiveError(error, deb.url, deb.signal);
  }
}
