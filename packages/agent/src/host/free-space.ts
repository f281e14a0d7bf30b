import { stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { nullOn } from '../errors/agent-error.ts';
import { HostError } from './host-error.ts';

/** Extra space to keep free, because a full disk stops the node. */
const RESERVE_BYTES = 16 * 1024 * 1024;

/** What is about to be written under a directory, which may not exist yet. */
export interface RoomNeeded {
  readonly folder: string;
  readonly bytes: number;
  readonly files: number;
}

/**
 * Checks that the bytes and files fit on the file system of `folder`.
 * @throws HostError `disk_full` with what is free and what is needed
 */
export async function requireFreeSpace(folder: string, bytes: number, files = 1): Promise<void> {
  return requireRoom([{ folder, bytes, files }]);
}

/**
 * Checks several directories at once. Needs on the same file system are added up, so that writes that fit only one at a
 * time are refused before either starts.
 * @throws HostError `disk_full`
 */
export async function requireRoom(needs: readonly RoomNeeded[]): Promise<void> {
  const byFileSystem = new Map<number, RoomNeeded>();
  for (const need of needs) {
    const folder = await nearestExisting(need.folder);
    const { dev } = await stat(folder);
    const { bytes = 0, files = 0 } = byFileSystem.get(dev) ?? {};
    byFileSystem.set(dev, { folder, bytes: bytes + need.bytes, files: files + need.files });
  }
  for (const need of byFileSystem.values()) await requireOn(need);
}

async function requireOn({ folder, bytes, files }: RoomNeeded): Promise<void> {
  const fs = await statfs(folder);
  const free = fs.bavail * fs.bsize;
  if (free < bytes + RESERVE_BYTES) {
    throw new HostError(
      'disk_full',
      `${folder} has ${megabytes(free)} MB free, ${megabytes(bytes + RESERVE_BYTES)} MB are needed: free some space and try again`,
    );
  }
  // File systems with dynamic inodes, such as btrfs, report a total of 0.
  if (fs.files > 0 && fs.ffree < files) {
    throw new HostError('disk_full', `${folder} has ${fs.ffree} inodes free, ${files} are needed: remove some files`);
  }
}

/** The directory, or its nearest existing ancestor. */
export async function nearestExisting(folder: string): Promise<string> {
  const exists = (await stat(folder).catch(nullOn('ENOENT'))) !== null;
  return exists || dirname(folder) === folder ? folder : nearestExisting(dirname(folder));
}

function megabytes(bytes: number): string {
  return (bytes / 1024 / 1024).toFixed(1);
}
