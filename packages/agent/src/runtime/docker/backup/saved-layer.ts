import { join, posix } from 'node:path';
import { CHANGE, ContainerFiles, type LayerChange } from '../api/container-files.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { TEMP_AND_LOG } from '../clone/clone-refusals.ts';
import { isWithin } from '../clone/same-node.ts';
import { readBackupFile, writeBackupFile } from './container-backup.ts';

const NAME = 'layer.json';
const INIT = '/sbin/docker-init';
/** Docker mounts these into containers, and leaves empty files with their names in the writable layer. */
const DOCKER_MOUNTS = ['/etc/hosts', '/etc/hostname', '/etc/resolv.conf', INIT, '/dev', '/proc', '/sys'];

/** Path in the container → its tar archive in base64. It is small, since a container with over 1 MB is refused. */
type SavedLayer = Readonly<Record<string, string>>;

/** Saves the files in the container's writable layer, such as a key added with `docker cp`. */
export async function saveLayer(engine: DockerApi, view: ContainerView, dir: string): Promise<void> {
  const files = new ContainerFiles(engine, view);
  const mounts = [...view.Mounts.map(({ Destination }) => Destination), ...Object.keys(view.HostConfig.Tmpfs ?? {})];
  const candidates = withoutMounts(await files.changes(), [...mounts, ...DOCKER_MOUNTS, ...TEMP_AND_LOG]);
  // a mount behind a symbolic link shows under its real path, and the node's data must never be copied back over it
  const realMounts =
    candidates.length === 0 ? [] : await Promise.all([...mounts, INIT].map((path) => files.realPath(path)));
  const saved: Record<string, string> = {};
  for (const { Path, Kind } of topmost(withoutMounts(candidates, realMounts))) {
    if (Kind === CHANGE.modified && !(await files.isFile(Path))) continue;
    const archive = await files.archive(Path);
    if (archive !== null) saved[Path] = archive.toString('base64');
  }
  // If the container was removed meanwhile, nothing was read, so keep the earlier copy.
  if ((await engine.container(view.Id)) !== null) await writeBackupFile(join(dir, NAME), saved);
}

/** Whether the saved layer holds any files; null when none was saved. */
export async function savedLayerHasFiles(dir: string): Promise<boolean | null> {
  const saved = await readBackupFile<SavedLayer>(join(dir, NAME));
  return saved === null ? null : Object.keys(saved).length > 0;
}

/** Copies the saved files into a container that has not been started yet. */
export async function restoreLayer(engine: DockerApi, containerId: string, dir: string): Promise<void> {
  for (const [path, archive] of Object.entries((await readBackupFile<SavedLayer>(join(dir, NAME))) ?? {})) {
    await engine.call(`restore ${path} in the container`, null, (docker) =>
      docker.getContainer(containerId).putArchive(Buffer.from(archive, 'base64'), { path: posix.dirname(path) }),
    );
  }
}

/** A directory's archive includes what is mounted below it, so the ancestors of a mount are skipped too. */
function withoutMounts(changes: readonly LayerChange[], mounts: readonly string[]): LayerChange[] {
  return changes.filter(
    ({ Path, Kind }) =>
      Kind !== CHANGE.deleted && !mounts.some((mount) => isWithin(Path, mount) || isWithin(mount, Path)),
  );
}

/** An added directory stands for all that is in it. */
function topmost(changes: readonly LayerChange[]): LayerChange[] {
  const added = new Set(changes.filter(({ Kind }) => Kind === CHANGE.added).map(({ Path }) => Path));
  return changes.filter(({ Path }) => !added.has(posix.dirname(Path)));
}
