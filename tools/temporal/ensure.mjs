import { existsSync } from 'node:fs';
import { condaProgram } from '../bootstrap/conda-program.mjs';
import { findOnPath } from '../bootstrap/paths.mjs';
import { buildDevServer, cachedDevServer, goVersion } from './build.mjs';
import { downloadBySdk } from './download-by-sdk.mjs';

/**
 * @typedef {object} StoredData what is known of the Temporal directory that the server is to open
 * @property {{ kind: 'go' | 'cli', version: string | null } | null} writer null: it holds no database
 * @property {(program: string) => Promise<boolean>} isTooOld
 */

/** Each returns the path of a binary, or undefined. */
const SOURCES = {
  path: () => findOnPath('temporal'),
  cache: cachedDevServer,
  conda: () => condaProgram({ name: 'temporalio-cli', oldest: '1.7', program: 'temporal' }),
  go: () => (goVersion().newEnough ? buildDevServer() : undefined),
};

/**
 * Finds, installs or builds a Temporal server.
 * @param {{ installed?: Promise<void>, data?: StoredData }} options `installed`: resolves when npm has finished, which
 *   only the SDK's download needs
 * @returns {Promise<{ kind: 'address', address: string } | { kind: 'program', path: string }>} a binary named
 *   `temporal-dev-server` is our build; any other is the CLI (`temporal server start-dev`)
 */
export async function ensureTemporal({ installed, data } = {}) {
  const { TEMPORAL_ADDRESS: address, HOODCLOUD_TEMPORAL_BIN: named } = process.env;
  if (address) return { kind: 'address', address };
  if (named && existsSync(named)) return { kind: 'program', path: named };
  for (const source of sourcesFor(data?.writer ?? null)) {
    const path = await SOURCES[source]();
    if (path && !(await data?.isTooOld(path))) return { kind: 'program', path };
  }
  await installed;
  return { kind: 'program', path: await downloadBySdk() };
}

/**
 * Existing data goes back to the kind of server that wrote it, since neither kind migrates the other's schema.
 * @param {StoredData['writer']} writer
 * @returns {(keyof typeof SOURCES)[]}
 */
function sourcesFor(writer) {
  if (writer === null) return ['path', 'cache', 'conda', 'go'];
  if (writer.kind === 'go') return ['cache', 'go', 'path'];
  // A CLI of unknown version may have been newer than conda-forge's.
  return writer.version === null ? ['path'] : ['path', 'conda'];
}
