import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type FileAttributes, renameDurably } from '../../host/atomic-file.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { type AcquireOptions, RuntimeError, type WantedArtifact } from '../contract/runtime-adapter.ts';
import { unpackMember } from './archive/unpack-member.ts';
import { downloadArtifact } from './download/artifact-download.ts';
import { downloadText } from './download/download-text.ts';
import {
  requireSigned,
  requireValidSignature,
  type SignatureDemand,
  signatureDemand,
} from './signature/require-signature.ts';

export interface Fetching {
  readonly artifact: WantedArtifact;
  /** The final path of the download, next to the install path. */
  readonly target: string;
  readonly attributes: FileAttributes;
  readonly allowHttpHosts: readonly string[];
  /** The keys from the agent's configuration. If absent, the chain's keys apply. */
  readonly signedBy?: readonly string[];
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
  const { artifact, target, signedBy } = fetching;
  if (artifact.url === '') {
    throw new RuntimeError(
      'artifact_unavailable',
      `no backup contains ${artifact.installedChecksum ?? artifact.checksum} and no URL is known for it: provide the URL of that version`,
    );
  }
  const demand = signatureDemand(artifact, signedBy);
  const signature = demand === null ? null : await fetchSignature(fetching, demand);
  if (artifact.member === null && demand === null) {
    await download(fetching, target);
    return artifact.checksum;
  }
  const fetched = fetchedPath(target);
  try {
    await download(fetching, fetched);
    if (demand !== null && signature !== null) await requireValidSignature(fetched, artifact.url, signature, demand);
    if (artifact.member !== null) return await unpack(fetching, fetched, artifact.member);
    await renameDurably(fetched, target);
    return artifact.checksum;
  } finally {
    await rm(fetched, { force: true });
  }
}

/** Fetched first, so that a missing signature fails before the large download. */
async function fetchSignature({ artifact, allowHttpHosts, options }: Fetching, demand: SignatureDemand) {
  const { format, url } = requireSigned(artifact, demand);
  return { format, content: await downloadText({ url, allowHttpHosts, signal: options.signal }) };
}

async function download({ artifact, attributes, allowHttpHosts, options }: Fetching, target: string): Promise<void> {
  // Space for the download, and for restoring the old binary next to it.
  const requireSpace = (bytes: number) => requireFreeSpace(dirname(target), 2 * bytes, 4);
  const { url, checksum } = artifact;
  await downloadArtifact({ url, checksum, target, attributes, allowHttpHosts, ...options, requireSpace });
}

async function unpack({ artifact, target, attributes, options }: Fetching, archive: string, member: string) {
  const { url } = artifact;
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
