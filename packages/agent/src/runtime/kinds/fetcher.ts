import { dirname } from 'node:path';
import type { FileAttributes } from '../../host/atomic-file.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { type Unpacking, unpackMember } from '../artifacts/archive/unpack-member.ts';
import type { DownloadPolicy } from '../artifacts/download/download-policy.ts';
import { type DownloadSource, downloadVerified, type VerifiedDownload } from '../artifacts/verified-download.ts';
import type { AcquireOptions, WantedArtifact } from '../contract/runtime-adapter.ts';

/** The path of an archive that is not yet unpacked. It is on the target's file system. */
export function fetchedPath(target: string): string {
  return `${target}.fetched`;
}

/** Downloads and unpacks the parts of one release, all under the same signature policy. */
export class Fetcher {
  readonly signal: AbortSignal;
  readonly #common: Omit<VerifiedDownload, 'download' | 'target' | 'requireSpace'>;
  readonly #endsAt: number | undefined;

  constructor(chain: WantedArtifact, policy: DownloadPolicy, attributes: FileAttributes, options: AcquireOptions) {
    this.signal = options.signal;
    this.#common = { ...options, chain, policy, attributes };
    this.#endsAt = options.budgetMs && performance.now() + options.budgetMs;
  }

  download(download: DownloadSource['download'], target: string): Promise<void> {
    return downloadVerified({
      ...this.#common,
      download,
      target,
      budgetMs: this.#endsAt && this.#endsAt - performance.now(),
      // Space for the download, and for restoring the old binary next to it.
      requireSpace: (bytes) => requireFreeSpace(dirname(target), 2 * bytes, 4),
    });
  }

  /** @returns `sha256:<hex>` of the member */
  unpack(job: Pick<Unpacking, 'archive' | 'url' | 'member' | 'target' | 'onOtherFile'>): Promise<string> {
    const requireSpace = (bytes: number) => requireFreeSpace(dirname(job.target), bytes, 4);
    return unpackMember({ ...job, attributes: this.#common.attributes, signal: this.signal, requireSpace });
  }
}
