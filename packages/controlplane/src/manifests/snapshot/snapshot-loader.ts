import { type ChainFile, type FilesByPath, nextSnapshot } from '@hoodcloud/domain/chain-config/next-snapshot';
import { sql } from 'kysely';
import type { Database, Db } from '../../db/database.ts';
import { checkFile } from '../parse-file.ts';
import { type ConfigSource, SourceUnavailableError } from '../source/config-source.ts';
import { SourceReader } from '../source/source-reader.ts';
import { storedSource } from '../stored-files.ts';
import { differs, type Snapshots, writeSnapshot } from './snapshot-store.ts';
import { within } from './waiting.ts';

/** After this many lost races, the snapshot of the loader that won is left in force. */
const ATTEMPTS = 5;
/** A hung mount or a slow bucket. Files that were read meanwhile are kept, so the next load gets further. */
const SOURCE_TIMEOUT_MS = 15_000;

export interface LoadResult {
  /** The files for new work, by chain. */
  readonly latest: ReadonlyMap<string, FilesByPath>;
  /** Why the source could not be read. */
  readonly sourceError: string | null;
  /** The source was read and has none of the files that were asked for. */
  readonly sourceIsEmpty: boolean;
}

/** Reads the source and the stored files, and writes the snapshots that change. Any number of processes may load. */
export class SnapshotLoader {
  readonly #db: Database;
  readonly #sourceName: string;
  readonly #source: SourceReader;
  readonly #stored: SourceReader;
  readonly #snapshots: () => Promise<Snapshots>;

  /** @param snapshots reads the snapshots as they are now */
  constructor(db: Database, source: ConfigSource, snapshots: () => Promise<Snapshots>) {
    this.#db = db;
    this.#sourceName = source.name;
    this.#source = new SourceReader(source, 'source');
    this.#stored = new SourceReader(storedSource(db), 'stored');
    this.#snapshots = snapshots;
  }

  /**
   * @param only one chain, or null for all
   * @param requested whether somebody is starting new work from these files
   */
  async load(only: string | null, requested: boolean): Promise<LoadResult> {
    for (let attempt = 1; ; attempt++) {
      const { result, lostRace } = await this.#loadOnce(only, requested);
      if (!lostRace || attempt === ATTEMPTS) return result;
    }
  }

  async #loadOnce(only: string | null, requested: boolean): Promise<{ result: LoadResult; lostRace: boolean }> {
    // Read before the source, so that a write cannot replace a snapshot made from newer files.
    const snapshots = await this.#snapshots();
    const { found, failure } = await this.#readSource(only);
    const stored = await this.#stored.read(only);
    const chains = only === null ? [...new Set([...snapshots.keys(), ...found.keys(), ...stored.keys()])] : [only];
    const uses = await usesOf(this.#db, chains);
    const latest = new Map<string, FilesByPath>();
    let sourceError = failure && !failure.isAbsent ? failure.message : null;
    const written: boolean[] = [];
    for (const { chain, has_nodes: hasNodes, active_manifests: activeManifests } of uses) {
      const before = snapshots.get(chain);
      const usesSource = [...(before?.files.values() ?? [])].some(({ origin }) => origin === 'source');
      const error = failure && (usesSource || !failure.isAbsent) ? failure.message : null;
      const next = nextSnapshot({
        chain,
        before: before ?? { files: new Map(), problems: [] },
        source: error === null ? (found.get(chain) ?? []) : null,
        stored: stored.get(chain) ?? [],
        check: checkFile,
        hasNodes,
        activeManifests,
        requested,
        now: Date.now(),
      });
      latest.set(chain, next.latest);
      sourceError ??= error;
      const loaded = { ...next, sourceError: error };
      if (!differs(before, loaded)) continue;
      written.push(await this.#db.transaction().execute((tx) => writeSnapshot(tx, chain, before, loaded)));
    }
    if (written.length > 0) await this.#snapshots();
    const result = { latest, sourceError, sourceIsEmpty: failure === null && found.size === 0 };
    return { result, lostRace: written.includes(false) };
  }

  async #readSource(
    only: string | null,
  ): Promise<{ found: ReadonlyMap<string, ChainFile[]>; failure: SourceUnavailableError | null }> {
    try {
      const found = await within(SOURCE_TIMEOUT_MS, this.#source.read(only));
      if (found) return { found, failure: null };
      throw new SourceUnavailableError(`${this.#sourceName} did not answer within ${SOURCE_TIMEOUT_MS / 1000} s`);
    } catch (error) {
      if (error instanceof SourceUnavailableError) return { found: new Map(), failure: error };
      throw error;
    }
  }
}

interface ChainUse {
  readonly chain: string;
  readonly has_nodes: boolean;
  /** Null when no rollout or group is active. */
  readonly active_manifests: string[] | null;
}

/** What depends on each chain's files. */
export async function usesOf(db: Db, chains: readonly string[]): Promise<ChainUse[]> {
  const { rows } = await sql<ChainUse>`
    select c.chain,
           exists (select from nodes n where n.chain_profile_id = c.chain and n.removed_at is null) as has_nodes,
           case when exists (select from active_chains a where a.chain_profile_id = c.chain) then array(
             select 'upgrades/' || c.chain || '/' || r.upgrade_id || '.yaml' from rollouts r
              where r.chain_profile_id = c.chain and r.status in ('pending', 'running', 'paused')
                and r.upgrade_id is not null) end as active_manifests
      from unnest(${chains}::text[]) as c(chain)`.execute(db);
  return rows;
}
