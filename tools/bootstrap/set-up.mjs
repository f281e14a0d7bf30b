import { ensureTemporal } from '../temporal/ensure.mjs';
import { ensureDependencies } from './dependencies.mjs';
import { ensurePostgresBinaries } from './postgres-binaries.mjs';

/**
 * Prepares a fresh clone, and does nothing if it is ready. Every verb calls it first. It passes its results to child
 * processes in HOODCLOUD_POSTGRES_NATIVE, and TEMPORAL_ADDRESS or HOODCLOUD_TEMPORAL_BIN. The npm install and the
 * Temporal build run in parallel.
 * @param {{ stores?: boolean, data?: import('../temporal/ensure.mjs').StoredData }} needs `stores`: the verb starts
 *   Postgres and Temporal; `data`: on a directory that outlives it
 */
export async function setUp({ stores = false, data } = {}) {
  const installed = ensureDependencies();
  if (!stores) return installed;
  const [temporal] = await Promise.all([ensureTemporal({ installed, data }), installed.then(ensurePostgresBinaries)]);
  if (temporal.kind === 'program') process.env.HOODCLOUD_TEMPORAL_BIN = temporal.path;
}
