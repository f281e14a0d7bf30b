import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ensureDependencies, installedMatchesLock } from '../bootstrap/dependencies.mjs';
import { ROOT } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { prefetchTemporal } from './ensure.mjs';

/**
 * What the dev role's data directory requires of a Temporal server. The rules are the control plane's own.
 * @param {string | null} configured the data directory; null for the default
 * @returns {Promise<import('./ensure.mjs').StoredData>}
 */
export async function storedTemporalData(configured) {
  // The rules need npm's packages. Those are missing in a new clone, which most likely needs a server too.
  if (!installedMatchesLock()) await Promise.all([ensureDependencies(), prefetchTemporal()]);
  const { tsImport } = await import('tsx/esm/api');
  const load = (file) =>
    tsImport(pathToFileURL(join(ROOT, 'packages/controlplane/src/embedded', file)).href, import.meta.url);
  const { dataDirOf, temporalFolder } = await load('data-directory.ts');
  const { isOlderThan, lastWriterOf, TemporalDataError } = await load('temporal-data.ts');
  try {
    const writer = lastWriterOf(temporalFolder(dataDirOf('dev', configured)));
    return { writer, isTooOld: (program) => isOlderThan(program, writer) };
  } catch (error) {
    if (error instanceof TemporalDataError)
      throw new SetupError(error.message, 'correct that file and run this again.');
    throw error;
  }
}
