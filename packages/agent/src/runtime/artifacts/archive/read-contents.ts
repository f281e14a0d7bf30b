import type { DownloadContents, PackedFile } from '@hoodcloud/domain/release/find/choose-member';
import { HEADER_BYTES, programPlatform } from '@hoodcloud/domain/release/import/program-header';
import { firstBytes } from '../../../host/file-type.ts';
import type { ArchiveToRead } from './archive-entry.ts';
import { archiveFormat, isDebianPackage } from './archive-format.ts';
import { walkArchive } from './walk-archive.ts';

/**
 * What a download is, by its content. Nothing is written or run.
 * @throws RuntimeError `archive_refused`
 */
export async function readContents(download: ArchiveToRead): Promise<DownloadContents> {
  const { path, url } = download;
  if (await isDebianPackage(path)) return { kind: 'package' };
  // An unknown format is a plain file. A read error is thrown again by the next read.
  if ((await archiveFormat(path, url).catch(() => null)) === null) {
    return { kind: 'file', platform: programPlatform(firstBytes(path, HEADER_BYTES)) };
  }
  const files: PackedFile[] = [];
  await walkArchive(download, async ({ name, type, content }) => {
    if (type !== 'file') return;
    let start = Buffer.alloc(0);
    for await (const chunk of await content()) {
      if (start.length < HEADER_BYTES) start = Buffer.concat([start, chunk.subarray(0, HEADER_BYTES)]);
    }
    files.push({ name, start });
  });
  return { kind: 'archive', files };
}
