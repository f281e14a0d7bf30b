import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import type { FileAttributes } from '../../host/atomic-file.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { type AcquireOptions, RuntimeError, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { unpackMember } from './archive/unpack-member.ts';
import type { DownloadPolicy } from './download/download-policy.ts';
import { downloadVerified } from './verified-download.ts';

export interface Fetching extends DownloadPolicy {
  readonly artifact: WantedArtifact;
  /** The final path of the download, next to the install path. */
  readonly target: string;
  readonly attributes: FileAttributes;
  readonly options: Pick<AcquireOptions, 'signal' | 'onProgress'>;
}

/** The path of a download that is not yet verified or unpacked. It is on the target's file system. */
export function fetchedPath(target: string): string {
  return `${target}.fetched`;
}

/**
 * Downloads an artifact, verifies its signature if one is required, and unpacks the member of an archive. Only a
 * verified file is renamed to the target.
 * @returns `sha256:<hex>` of the file to install
 * @throws RuntimeError `artifact_unavailable` without an address, `checksum_mismatch`, `signature_missing`,
 * `signature_invalid`, and those of download and unpacking
 */
export async function fetchArtifact(fetching: Fetching): Promise<string> {
  const { artifact, target } = fetching;
  if (artifact.url === '') {
    throw new RuntimeError(
      'artifact_unavailable',
      `no backup contains ${artifact.installedChecksum ?? artifact.checksum} and no URL is known for it: provide the URL of that version`,
    );
  }
  if (artifact.member === null) {
    await download(fetching, target);
    return artifact.checksum;
  }
  const fetched = fetchedPath(target);
  try {
    await download(fetching, fetched);
    return await unpack(fetching, fetched, artifact.member);
  } finally {
    await rm(fetched, { force: true });
  }
}

async function download(fetching: Fetching, target: string): Promise<void> {
  const { artifact, attributes, options } = fetching;
  // Space for the download, and for restoring the old binary next to it.
  const requireSpace = (bytes: number) => requireFreeSpace(dirname(target), 2 * bytes, 4);
  const source = { download: artifact, chain: artifact, policy: fetching };
  await downloadVerified({ ...source, target, attributes, ...options, requireSpace });
}

async function unpack({ artifact, target, attributes, options }: Fetching, archive: string, member: string) {
  const url = maskUrls(artifact.url);
  const requireSpace = (bytes: number) => requireFreeSpace(dirname(target), bytes, 4);
  const checksum = await unpackMember({
    archive,
    url,
    member,
    target,
    attributes,
    signal: options.signal,
    requireSpace,
  });
  if (artifact.installedChecksum === undefined || artifact.installedChecksum === checksum) return checksum;
  await rm(target, { force: true });
  throw new RuntimeError(
    'checksum_mismatch',
    `"${member}" of ${url} is ${checksum}, but this node recorded ${artifact.installedChecksum}: the archive is correct, so the node's record is wrong`,
  );
}
