import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { cacheDir, isExecutable, ROOT } from '../bootstrap/paths.mjs';
import { step } from '../bootstrap/step.mjs';

/** Not a literal in the import, so that it stays out of the package's bundle. */
const LOADER = 'tsx/esm/api';
/** A download that fails at once shows no progress, only its error. */
const QUIET_MS = 2000;

const folder = () => join(cacheDir(), 'temporal-cli');

/**
 * @param {(folder: string) => Promise<string>} download by default the control plane's, from a clone's sources
 * @returns {Promise<string>} the path of the `temporal` CLI in the cache
 */
export async function downloadToCache(download = fromSources) {
  const work = download(folder());
  await Promise.race([work, sleep(QUIET_MS, undefined, { ref: false })]);
  return step('Downloading the Temporal CLI', '10-60 s', () => work);
}

/** @type {(target: string) => Promise<string>} */
async function fromSources(target) {
  const file = pathToFileURL(join(ROOT, 'packages/controlplane/src/embedded/temporal-download.ts')).href;
  const { tsImport } = await import(LOADER);
  return (await tsImport(file, import.meta.url)).downloadTemporal(target);
}

/**
 * The latest download. Those of 0.2.0 are in the same directory, with a suffix while they are incomplete.
 * @returns {string | undefined}
 */
export function cachedDownload() {
  if (!existsSync(folder())) return undefined;
  return readdirSync(folder())
    .map((name) => join(folder(), name))
    .filter((path) => !path.endsWith('.downloading') && isExecutable(path))
    .sort((a, b) => statSync(b).ctimeMs - statSync(a).ctimeMs)[0];
}
