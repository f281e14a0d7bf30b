import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { syncFolder } from '../../../host/atomic-file.ts';
import { writeJson } from '../../../host/record-file.ts';
import { readBackupFile } from '../../backup/backup-manifest.ts';
import { isKeyFile } from '../../tree/tree-entry.ts';
import { CHANGE, ContainerFiles, type LayerChange } from '../api/container-files.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { nullOnStatus } from '../api/docker-error.ts';
import { isTempOrLog, TEMP_AND_LOG, WRITABLE_LAYER_LIMIT } from '../clone/clone-refusals.ts';
import { writtenFiles } from '../clone/refusals-on-host.ts';
import { isWithin } from '../clone/same-node.ts';
import type { KeptBackup } from './container-backup.ts';

const NAME = 'layer.json';
const CARRIED = 'layer-carried.json';
const LATEST = 'layer-latest.json';
const INIT = '/sbin/docker-init';
/** Docker mounts these into containers, and leaves empty files with their names in the writable layer. */
const DOCKER_MOUNTS = ['/etc/hosts', '/etc/mtab', '/etc/hostname', '/etc/resolv.conf', INIT, '/dev', '/proc', '/sys'];

/** Path in the container → its tar archive in base64. It is small: an upgrade refuses over 1 MB, and a rollback selects. */
type SavedLayer = Readonly<Record<string, string>>;

/** Made again when missing, and wrong for another container or image. */
const GENERATED = /^\/etc\/ld\.so\.cache$|\/__pycache__(\/|$)|\.pid$/;
/** A failed version may have written a whole database there. Beyond this, an undo or a rollback takes only what is known to matter. */
const LATEST_LIMIT = 16 * WRITABLE_LAYER_LIMIT;

/** How the saved files go into the new container. */
interface Carried {
  /** The paths at which the new image's file wins. */
  readonly overwritten: readonly string[];
  /** The container that has received them all. */
  readonly into?: string;
}

/** What a container has added or changed outside its mounts, without temporary files, logs and caches. */
export async function ownChanges(engine: DockerApi, view: ContainerView): Promise<LayerChange[]> {
  const files = new ContainerFiles(engine, view);
  const mounts = [...view.Mounts.map(({ Destination }) => Destination), ...Object.keys(view.HostConfig.Tmpfs ?? {})];
  const lasting = (await files.changes()).filter(
    ({ Path }) => !GENERATED.test(Path) && (!isTempOrLog(Path) || isKeyFile(Path)),
  );
  const candidates = withoutMounts(lasting, [...mounts, ...DOCKER_MOUNTS]);
  // a mount behind a symbolic link shows under its real path, and the node's data must never be copied back over it
  const realMounts =
    candidates.length === 0 ? [] : await Promise.all([...mounts, INIT].map((path) => files.realPath(path)));
  const parents = new Set(lasting.map(({ Path }) => posix.dirname(Path)));
  const own: LayerChange[] = [];
  for (const change of withoutMounts(candidates, realMounts)) {
    const { Path, Kind } = change;
    // The archive of a directory above the logs would include them.
    if (TEMP_AND_LOG.some((directory) => isWithin(directory, Path))) continue;
    if (Kind === CHANGE.added || (!parents.has(Path) && (await files.isFile(Path)))) own.push(change);
  }
  return own;
}

/** Saves the files in the container's writable layer, such as a key added with `docker cp`. */
export async function saveLayer(
  engine: DockerApi,
  view: ContainerView,
  { dir, backup: { rollback } }: KeptBackup,
): Promise<void> {
  const changes = await ownChanges(engine, view);
  const selects = rollback !== undefined && (await exceedsLimit(engine, view));
  const earlier = selects && rollback.undoes ? await readLayer(join(dirname(dir), rollback.undoes), NAME) : {};
  const saved = await archivesOf(engine, view, selects ? essential(changes, await pathsIn(earlier)) : changes);
  // If the container was removed meanwhile, nothing was read, so keep the earlier copy.
  if ((await engine.container(view.Id)) !== null) await writeJson(join(dir, NAME), saved);
}

async function exceedsLimit(engine: DockerApi, { Id, Name }: ContainerView): Promise<boolean> {
  const files = await engine
    .call(`measure the files of ${Name.slice(1)}`, null, (docker) => writtenFiles(docker, Id, LATEST_LIMIT))
    .catch(nullOnStatus(404));
  // A file that vanishes while it is measured belongs to a running node, whose layer is saved again after the stop.
  return files === null || files.reduce((sum, { bytes }) => sum + bytes, 0) > LATEST_LIMIT;
}

/** Keys, signing state, and the files that the upgrade carried over. */
function essential(changes: readonly LayerChange[], carried: ReadonlySet<string>): LayerChange[] {
  const parents = new Set(changes.map(({ Path }) => posix.dirname(Path)));
  return changes.filter(({ Path }) => isKeyFile(Path) || (carried.has(Path) && !parents.has(Path)));
}

/** The saved paths, and everything that the directories among them held. */
async function pathsIn(layer: SavedLayer): Promise<Set<string>> {
  const { listSync } = await import('tar'); // loaded on demand, to keep the agent's memory low
  const paths = new Set<string>();
  for (const [top, archive] of Object.entries(layer)) {
    const input = Buffer.from(archive, 'base64');
    listSync({ input, onEntry: ({ path }) => void paths.add(posix.resolve(top, '..', path)) });
  }
  return paths;
}

/** Saves what the new version's stopped container has written, so that an undo brings back no older state. */
export async function saveLatestLayer(engine: DockerApi, view: ContainerView, dir: string): Promise<void> {
  const saved = await readLayer(dir, NAME);
  const { overwritten, into } = await readCarried(dir);
  // One that never received the files has made keys of its own.
  if (Object.keys(saved).length > 0 && into !== view.Id) return;
  const bytes = await new ContainerFiles(engine, view).writtenBytes();
  if (bytes === 0) return;
  const all = await ownChanges(engine, view);
  const changes = bytes > LATEST_LIMIT ? essential(all, await pathsIn(saved)) : all;
  const counts = ({ Path, Kind }: LayerChange): boolean => {
    if (isKeyFile(Path)) return true;
    if (overwritten.includes(Path)) return false;
    return Kind === CHANGE.added || Object.keys(saved).some((path) => isWithin(Path, path));
  };
  const latest = await archivesOf(engine, view, changes.filter(counts));
  const isNews = Object.entries(latest).some(([path, archive]) => saved[path] !== archive);
  if (isNews && (await engine.container(view.Id)) !== null) await writeJson(join(dir, LATEST), latest);
}

/** Whether the saved layer holds any files; null when none was saved. */
export async function savedLayerHasFiles(dir: string): Promise<boolean | null> {
  const saved = await readBackupFile<SavedLayer>(join(dir, NAME));
  return saved === null ? null : Object.keys(saved).length > 0;
}

/** Copies the saved files, each in its latest state, into a container of the old image that has not been started yet. */
export async function restoreLayer(engine: DockerApi, view: ContainerView, dir: string): Promise<void> {
  await putAll(engine, view, { ...(await readLayer(dir, NAME)), ...(await readLayer(dir, LATEST)) });
}

export async function noteOverwritten(dir: string, overwritten: readonly string[]): Promise<void> {
  if (overwritten.length > 0) await writeJson(join(dir, CARRIED), { overwritten } satisfies Carried);
}

/** Whether there are saved files that this container of the new image has not received. */
export async function lacksLayer(containerId: string, dir: string): Promise<boolean> {
  return (await savedLayerHasFiles(dir)) === true && (await readCarried(dir)).into !== containerId;
}

/** Copies the saved files into the stopped container of the new image, once. */
export async function carryLayer(engine: DockerApi, containerId: string, dir: string): Promise<void> {
  const view = (await lacksLayer(containerId, dir)) ? await engine.container(containerId) : null;
  if (view === null) return;
  const { overwritten } = await readCarried(dir);
  // They may lie inside a saved directory, so they are put back after it.
  const images = await archivesOf(
    engine,
    view,
    overwritten.map((Path) => ({ Path, Kind: CHANGE.modified })),
  );
  await putAll(engine, view, { ...(await readLayer(dir, NAME)), ...images });
  await writeJson(join(dir, CARRIED), { overwritten, into: containerId } satisfies Carried);
}

async function putAll(engine: DockerApi, view: ContainerView, layer: SavedLayer): Promise<void> {
  const files = new ContainerFiles(engine, view);
  for (const [path, archive] of Object.entries(layer)) await files.put(path, Buffer.from(archive, 'base64'));
  // Docker does not flush them, and a power loss would leave an empty key.
  const upper = (view as { GraphDriver?: { Data?: { UpperDir?: string } } }).GraphDriver?.Data?.UpperDir;
  if (upper === undefined || Object.keys(layer).length === 0 || !existsSync(upper)) return;
  for (const entry of await readdir(upper, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() || entry.isDirectory()) await syncFolder(join(entry.parentPath, entry.name));
  }
}

async function archivesOf(
  engine: DockerApi,
  view: ContainerView,
  changes: readonly LayerChange[],
): Promise<SavedLayer> {
  const saved: Record<string, string> = {};
  for (const { Path } of topmost(changes)) {
    const archive = await new ContainerFiles(engine, view).archive(Path);
    if (archive !== null) saved[Path] = archive.toString('base64');
  }
  return saved;
}

async function readLayer(dir: string, name: string): Promise<SavedLayer> {
  return (await readBackupFile<SavedLayer>(join(dir, name))) ?? {};
}

async function readCarried(dir: string): Promise<Carried> {
  return (await readBackupFile<Carried>(join(dir, CARRIED))) ?? { overwritten: [] };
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
