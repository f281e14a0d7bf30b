import { createReadStream } from 'node:fs';
import { link, mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { attributesOf, ownIds, syncFolder } from '../../../host/atomic-file.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { writePartFile } from '../../../host/part-file.ts';
import { namesInFolder } from '../../../host/read-if-there.ts';
import { trackStep } from '../../../host/work-progress.ts';
import { BACKUP_FILE_MODE } from '../../backup/backup-manifest.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DockerApi } from '../api/docker-api.ts';
import { type KeptBackup, keptBackups } from './container-backup.ts';

const NAME = 'image.tar';
const STAGED_PREFIX = '.upgrade-image-';

/**
 * Exports the backup's image to `{dir}/image.tar`, out of reach of `docker image prune`. Backups of the same image
 * share one file. Does nothing if the file exists or Docker no longer has the image.
 */
export async function saveImage(engine: DockerApi, { dir, backup }: KeptBackup, signal: AbortSignal): Promise<void> {
  const path = join(dir, NAME);
  const id = backup.container.Image;
  if (await hasSavedImage(dir)) return;
  await explainingHostErrors(`save the image to ${path}`, async () => {
    const existing = await savedCopyOf(dirname(dir), id);
    const isLinked = existing !== null && (await tryLink(existing, path));
    if (!isLinked && (await engine.image(id)) !== null) await exportImage(engine, id, path, signal);
    for (const staged of await stagedCopiesOf(dirname(dir), id)) await rm(staged, { force: true });
  });
}

/**
 * Exports the node's image in advance, unless a backup has it. A staged upgrade takes its backup after the chain has
 * halted, and must not spend that time on the export.
 * @param container owns the export, since a node's components may share a data directory
 */
export async function stageImage(
  engine: DockerApi,
  backupRoot: string,
  id: string,
  signal: AbortSignal,
  container: string,
): Promise<void> {
  if ((await savedCopyOf(backupRoot, id)) !== null) return;
  // Beside the backups, on their file system.
  const path = join(dirname(backupRoot), `${STAGED_PREFIX}${container}@${id.replace('sha256:', '')}.tar`);
  await explainingHostErrors(`save the image to ${path}`, async () => {
    await removeStagedImage(backupRoot, container);
    await mkdir(dirname(path), { recursive: true });
    await exportImage(engine, id, path, signal);
  });
}

/** Removes the container's export if no backup has taken it over. Those of release 0.2.0 name no container. */
export async function removeStagedImage(backupRoot: string, container: string): Promise<void> {
  for (const name of await namesInFolder(dirname(backupRoot))) {
    const prefix = name.includes('@') ? `${STAGED_PREFIX}${container}@` : STAGED_PREFIX;
    if (name.includes(prefix)) await rm(join(dirname(backupRoot), name), { force: true });
  }
}

/**
 * Ensures that Docker has the backup's image, without using the network.
 * @returns false when neither Docker nor the backup has it
 * @throws RuntimeError `backup_corrupt` when the archive does not yield the image; Docker checks every layer's digest
 */
export async function loadImage(engine: DockerApi, { dir, backup }: KeptBackup, signal: AbortSignal): Promise<boolean> {
  const { Image: id, Config } = backup.container;
  if ((await engine.image(id)) !== null) return true;
  if (!(await hasSavedImage(dir))) return false;
  const path = join(dir, NAME);
  const output = await engine.call(
    `load the image from ${path}`,
    signal,
    async (docker, options) => {
      const archive = createReadStream(path);
      const loading = docker.loadImage(archive, { quiet: true, ...options });
      return text(await trackStep(`read ${path}`, loading, () => archive.bytesRead));
    },
    null,
  );
  if ((await engine.image(id)) === null) {
    const lastLine = output.trim().split('\n').at(-1)?.slice(0, 300);
    throw new RuntimeError(
      'backup_corrupt',
      `${path} is damaged (${lastLine}): pull the image ${backup.imageChecksum}, then try again`,
    );
  }
  await restoreTag(engine, id, String(Config.Image ?? ''));
  return true;
}

/** A Compose file names the image by its tag, and a locally built one cannot be pulled again. */
async function restoreTag(engine: DockerApi, id: string, name: string): Promise<void> {
  if (name === '' || name.includes('@') || (await engine.image(name)) !== null) return;
  await engine.tag(id, name);
}

async function hasSavedImage(dir: string): Promise<boolean> {
  return (await attributesOf(join(dir, NAME))) !== null;
}

async function stagedCopiesOf(backupRoot: string, imageId: string): Promise<string[]> {
  return (await namesInFolder(dirname(backupRoot)))
    .filter((name) => name.startsWith(STAGED_PREFIX) && name.endsWith(`${imageId.replace('sha256:', '')}.tar`))
    .map((name) => join(dirname(backupRoot), name));
}

async function savedCopyOf(backupRoot: string, imageId: string): Promise<string | null> {
  const inBackups = (await keptBackups(backupRoot))
    .filter(({ backup }) => backup.container.Image === imageId)
    .map(({ dir }) => join(dir, NAME));
  for (const path of [...(await stagedCopiesOf(backupRoot, imageId)), ...inBackups]) {
    if ((await attributesOf(path)) !== null) return path;
  }
  return null;
}

async function tryLink(existing: string, path: string): Promise<boolean> {
  try {
    await link(existing, path);
  } catch {
    return false; // a file system without hard links gets an export of its own
  }
  await syncFolder(dirname(path));
  return true;
}

/** Exports by id. With a tag in the archive, loading it would take that tag from a newer image. */
async function exportImage(engine: DockerApi, id: string, path: string, signal: AbortSignal): Promise<void> {
  const archive = await engine.call(
    `export the image ${id}`,
    signal,
    (docker, options) => requestExport(docker.modem, id, options.abortSignal),
    null,
  );
  await writePartFile(path, { mode: BACKUP_FILE_MODE, ...ownIds() }, (file) =>
    trackStep(`write ${path}`, writeFile(file, archive), async () => (await file.stat()).size),
  );
}

interface Modem {
  readonly dial: (options: never, callback: (error: Error | null, result: unknown) => void) => void;
}

/** dockerode's own `image.get()` takes no abort signal. */
function requestExport(modem: Modem, id: string, abortSignal: AbortSignal): Promise<AsyncIterable<Buffer>> {
  const request = { path: `/images/${id}/get`, method: 'GET', isStream: true, statusCodes: { 200: true }, abortSignal };
  return new Promise((resolve, reject) => {
    modem.dial(request as never, (error, stream) => (error ? reject(error) : resolve(stream as AsyncIterable<Buffer>)));
  });
}
