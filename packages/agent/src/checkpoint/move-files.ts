import { renameSync, unlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { removeFolderIfEmpty, syncFolder } from '../host/atomic-file.ts';
import { inDirectories, inDirectory, lstatIfThere, mirrorDirectory } from './pinned-directory.ts';
import { forEachFile, type Volume } from './survey.ts';

// A restore moves files one by one, never a directory. So a key inside the data is not touched even for a moment, and
// mount points stay where they are. Each function can be repeated with a new survey after a crash.

/** Moves the surveyed files to the same paths below `target`, durably. A file that is there already wins. */
export async function moveFiles({ root, directories }: Volume, target: string): Promise<void> {
  for (const { path, stats, files } of directories) {
    const destination = join(target, path);
    if (path !== '' || !lstatIfThere(destination)) await mirrorDirectory(destination, stats);
    await inDirectories(join(root, path), destination, (from, to) =>
      forEachFile(files, ({ name }) => lstatIfThere(`${to}/${name}`) || renameSync(`${from}/${name}`, `${to}/${name}`)),
    );
  }
  for (const { path } of directories) await Promise.all([root, target].map((side) => syncFolder(join(side, path))));
}

/** Deletes those of the surveyed files that are still there. */
export async function deleteFiles({ root, directories }: Volume): Promise<void> {
  for (const { path, files } of directories) {
    await inDirectory(join(root, path), async (pinned) => {
      await forEachFile(files, ({ name }) => lstatIfThere(`${pinned}/${name}`) && unlinkSync(`${pinned}/${name}`));
      await syncFolder(pinned);
    });
  }
}

/** Removes the emptied directories that `wanted` does not have. The others keep their ACLs and labels. */
export async function removeDirectories({ root, directories }: Volume, wanted: Volume): Promise<void> {
  const stay = new Set(['', ...wanted.directories.map(({ path }) => path)]);
  for (const { path, isCovered } of directories.toReversed()) {
    if (!isCovered || stay.has(path)) continue;
    await inDirectory(dirname(join(root, path)), async (parent) => {
      await removeFolderIfEmpty(`${parent}/${basename(path)}`);
      await syncFolder(parent);
    });
  }
}
