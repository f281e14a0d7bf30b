import { rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { errnoOf } from '../../errors/agent-error.ts';
import { attributesOf, renameDurably } from '../../host/atomic-file.ts';

/**
 * A component has one place for a download. These move an armed release out of it and back, by renames, while another
 * release needs it. Each is safe to repeat.
 * @param paths the adapter's `downloadPaths`
 */
export async function moveAside(paths: readonly string[]): Promise<void> {
  for (const path of paths) await move(path, asideOf(path));
}

/** @param download where the adapter now looks for a single file, which changes when a patch moves a symlink */
export async function moveBack(paths: readonly string[], download: string | undefined): Promise<void> {
  for (const [index, path] of paths.entries()) {
    await move(asideOf(path), index === 0 ? (download ?? path) : path).catch((error: unknown) => {
      if (errnoOf(error) !== 'EXDEV') throw error;
      return removeAside([path]); // the next staging downloads it again
    });
  }
}

export async function removeAside(paths: readonly string[]): Promise<void> {
  for (const path of paths) await rm(asideOf(path), { recursive: true, force: true });
}

function asideOf(path: string): string {
  return join(dirname(path), `.armed${basename(path)}`);
}

async function move(from: string, to: string): Promise<void> {
  if ((await attributesOf(from)) === null) return;
  await rm(to, { recursive: true, force: true });
  await renameDurably(from, to);
}
