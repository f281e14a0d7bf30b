import { appendFileSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '@hoodcloud/agent/errors/agent-error';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { SERVICE } from './small-service.ts';

/** Folders of the node: what a failing disk would take. */
export const NODE_FOLDERS = ['/opt/app', '/etc/app', SERVICE.dataDir];
export const ALL_FOLDERS = [...NODE_FOLDERS, AGENT_ON_HOST.stateDir];
const SMALL_DISK = '/srv/small';
const SMALL_DISK_BYTES = 48 << 20;
const TAKE_EVERY_MS = 2;

/** Puts the folders on one small file system, each as a mount of its own. */
export async function giveSmallDisk(host: Host, folders: readonly string[]): Promise<void> {
  const binds = folders.map(
    (path, index) => `mkdir -p ${SMALL_DISK}/${index} ${path}; mount --bind ${SMALL_DISK}/${index} ${path}`,
  );
  const options = `size=${SMALL_DISK_BYTES},nr_inodes=600,mode=755`;
  await host.sh(`mkdir -p ${SMALL_DISK}; mount -t tmpfs -o ${options} tmpfs ${SMALL_DISK}\n${binds.join('\n')}`);
}

/**
 * Takes every block and inode of a host's small disk, and keeps taking what becomes free, as a runaway log would.
 * @param root the host's file system as this process sees it
 * @param once takes only what is free now
 * @returns a function that stops and frees it all
 */
export function keepFull(root: string, once = false): () => void {
  const disk = join(root, SMALL_DISK);
  const { blocks, bsize } = statfsSync(disk);
  if (blocks * bsize !== SMALL_DISK_BYTES) throw new Error(`${disk} is not the small disk, so it is not filled`);
  let files = 0;
  const take = () => {
    const { bfree, ffree } = statfsSync(disk);
    if (bfree > 0) untilFull(() => appendFileSync(join(disk, 'ballast-blocks'), Buffer.alloc(bfree * bsize)));
    for (let left = ffree; left > 0; left -= 1) untilFull(() => writeFileSync(join(disk, `ballast-${files++}`), ''));
  };
  take();
  const timer = once ? undefined : setInterval(take, TAKE_EVERY_MS);
  return () => {
    clearInterval(timer);
    for (const name of readdirSync(disk)) if (name.startsWith('ballast-')) rmSync(join(disk, name));
  };
}

function untilFull(write: () => void): void {
  try {
    write();
  } catch (error) {
    if (errnoOf(error) !== 'ENOSPC') throw error;
  }
}
