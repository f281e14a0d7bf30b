import type { FileAttributes } from '../../../host/atomic-file.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { partBeside, writePartFile } from '../../../host/part-file.ts';
import { archiveRefused, type EntryVisitor, memberMissing, readMember, requireRegularFile } from './archive-entry.ts';
import { walkArchive } from './walk-archive.ts';

export interface Unpacking {
  readonly archive: string;
  /** Where it came from, for messages. */
  readonly url: string;
  readonly member: string;
  /** Written as `{target}.part`, and renamed once the member is complete. */
  readonly target: string;
  readonly attributes: FileAttributes;
  readonly signal: AbortSignal;
  /** Called with the size that the archive declares before the first byte is written. */
  readonly requireSpace: (bytes: number) => Promise<void>;
  /** Visits the archive's other regular files. */
  readonly onOtherFile?: EntryVisitor;
}

/**
 * Unpacks only the named member of an archive to the target path, with the given owner and mode, and hashes it on the
 * way. It reads to the end, to detect a duplicate member. A failure leaves nothing behind.
 * @returns `sha256:<hex>` of the member, which is what is compared from then on
 * @throws RuntimeError `archive_unsupported`, `archive_refused`, `member_missing`; HostError `disk_full`
 */
export async function unpackMember(job: Unpacking): Promise<string> {
  const { url, member, signal } = job;
  const archive = { path: job.archive, url, signal };
  return explainingHostErrors(`unpack ${member} to ${partBeside(job.target)}`, () =>
    writePartFile(job.target, job.attributes, async (file) => {
      const others: string[] = [];
      let checksum: string | null = null;
      await walkArchive(archive, async (entry) => {
        if (entry.name !== member) {
          if (entry.type !== 'file') return;
          others.push(entry.name);
          return job.onOtherFile?.(entry);
        }
        requireRegularFile(url, entry);
        if (checksum !== null) throw archiveRefused(url, `it contains "${member}" twice`);
        await job.requireSpace(entry.sizeBytes);
        checksum = await readMember(archive, entry, file);
      });
      if (checksum === null) throw memberMissing(url, member, others);
      return checksum;
    }),
  );
}
