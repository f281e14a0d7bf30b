import { existsSync } from 'node:fs';
import { cachedCondaProgram, condaProgram } from '../bootstrap/conda-program.mjs';
import { findOnPath } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { buildDevServer, cachedDevServer, goVersion } from './build.mjs';
import { cachedDownload, downloadToCache } from './download.mjs';

/**
 * @typedef {object} StoredData what is known of the Temporal directory that the server is to open
 * @property {{ kind: 'go' | 'cli', version: string | null } | null} writer null: it holds no database
 * @property {(program: string) => Promise<boolean>} isTooOld
 */

const CONDA_CLI = { name: 'temporalio-cli', oldest: '1.7', program: 'temporal' };

/**
 * Finds, installs or builds a Temporal server, taking a ready-made one before building one.
 * @param {{ installed?: Promise<void>, data?: StoredData, download?: (folder: string) => Promise<string> }} options
 *   `installed`: resolves when npm has finished, which only the download needs
 * @returns {Promise<{ kind: 'address', address: string } | { kind: 'program', path: string }>} a binary named
 *   `temporal-dev-server` is our build; any other is the CLI (`temporal server start-dev`)
 * @throws SetupError when no source has a server that may open the data
 */
export async function ensureTemporal({ installed, data, download } = {}) {
  const { TEMPORAL_ADDRESS: address, HOODCLOUD_TEMPORAL_BIN: named } = process.env;
  if (address) return { kind: 'address', address };
  if (named && existsSync(named)) return { kind: 'program', path: named };
  let failure;
  /** Each returns the path of a binary, or undefined. */
  const sources = {
    path: () => findOnPath('temporal'),
    cachedBuild: cachedDevServer,
    cachedConda: () => cachedCondaProgram(CONDA_CLI),
    cachedDownload,
    conda: () => condaProgram(CONDA_CLI),
    download: async () => {
      await installed;
      return downloadToCache(download).catch((error) => {
        failure = error.message;
      });
    },
    build: () => (goVersion().newEnough ? buildDevServer() : undefined),
  };
  const writer = data?.writer ?? null;
  for (const source of sourcesFor(writer)) {
    const path = await sources[source]();
    if (path && !(await data?.isTooOld(path))) return { kind: 'program', path };
  }
  throw notFound(writer, failure);
}

/**
 * Installs conda-forge's server ahead of `ensureTemporal`, unless one is at hand. It needs none of npm's packages.
 * @returns {Promise<void>}
 */
export async function prefetchTemporal() {
  const { TEMPORAL_ADDRESS: address, HOODCLOUD_TEMPORAL_BIN: named } = process.env;
  const atHand = address || named || findOnPath('temporal') || cachedDevServer() || cachedDownload();
  if (!atHand) await condaProgram(CONDA_CLI);
}

/**
 * Existing data goes back to the kind of server that wrote it, since neither kind migrates the other's schema.
 * @param {StoredData['writer']} writer
 */
function sourcesFor(writer) {
  if (writer === null) return ['path', 'cachedBuild', 'cachedConda', 'cachedDownload', 'conda', 'download', 'build'];
  if (writer.kind === 'go') return ['cachedBuild', 'build', 'path', 'cachedDownload', 'download'];
  // A CLI of unknown version most likely came from the PATH or a download.
  if (writer.version === null) return ['path', 'cachedDownload', 'download'];
  return ['path', 'cachedConda', 'cachedDownload', 'conda', 'download'];
}

/**
 * @param {StoredData['writer']} writer
 * @param {string | undefined} failure why the download failed
 */
function notFound(writer, failure) {
  const wanted = writer?.version ? ` of version ${writer.version} or newer, which the data directory needs,` : '';
  const tools = { new: 'micromamba or Go 1.27 or newer', go: 'Go 1.27 or newer' }[writer?.kind ?? 'new'];
  return new SetupError(
    `No Temporal server${wanted} ${failure ? `is installed, and ${failure}` : 'could be found or installed'}.`,
    `${failure ? 'check the network and HTTPS_PROXY, or name a mirror in HOODCLOUD_TEMPORAL_URL. Otherwise ' : ''}put the \`temporal\` CLI on PATH${tools ? `, install ${tools},` : ''} or set TEMPORAL_ADDRESS to a running server.`,
  );
}
