import type { ArchiveToRead, EntryVisitor } from './archive-entry.ts';
import { archiveFormat } from './archive-format.ts';
import { explainArchiveError } from './archive-refusal.ts';
import { walkTar } from './walk-tar.ts';
import { walkZip } from './walk-zip.ts';

/**
 * Visits every entry of an archive in one streaming pass, and stops at the first failure.
 * @throws RuntimeError `archive_unsupported`, `archive_refused`, and what the visitor throws
 */
export async function walkArchive(archive: ArchiveToRead, visit: EntryVisitor): Promise<void> {
  const format = await archiveFormat(archive.path, archive.url);
  try {
    await (format === 'zip' ? walkZip(archive, visit) : walkTar(archive, format, visit));
  } catch (error) {
    throw explainArchiveError(error, archive.url, archive.signal);
  }
}
