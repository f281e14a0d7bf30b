import { profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import type { FilesByPath } from '@hoodcloud/domain/chain-config/next-snapshot';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { type Database, openDatabase, openPool } from '../../db/database.ts';
import type { Notifications } from '../../db/notifications.ts';
import type { Logger } from '../../feature/feature.ts';
import type { ConfigFiles } from '../config-files.ts';
import type { ConfigSource } from '../source/config-source.ts';
import { contentHashOf } from '../source/source-reader.ts';
import { type LoadResult, SnapshotLoader } from './snapshot-loader.ts';
import { readSnapshots, SNAPSHOTS_CHANNEL, type Snapshots, type StoredSnapshot } from './snapshot-store.ts';
import { coalesced, within } from './waiting.ts';

/** How long snapshots are trusted without asking Postgres, in case a notification is lost. */
const FRESH_MS = 2000;
/** How often a chain without a snapshot is looked for. */
const RETRY_MS = 5000;
/** How long a read waits for the source before it answers from the snapshot. */
const WAIT_MS = { local: 5000, remote: 1500 };
const NO_FILES: FilesByPath = new Map();

export interface SnapshotOptions {
  readonly databaseUrl: string;
  readonly queryTimeoutMs?: number;
  readonly source: ConfigSource;
  readonly log: Logger;
}

/**
 * Every chain's last valid files, held in memory and kept in step with Postgres. It has connections of its own: its
 * callers are often in a transaction, and would deadlock on a shared pool.
 */
export class ConfigSnapshots implements ConfigFiles {
  readonly #db: Database;
  readonly #source: ConfigSource;
  readonly #log: Logger;
  readonly #loader: SnapshotLoader;
  readonly #firstLoads = new Map<string, { readonly at: number; readonly done: Promise<unknown> }>();
  #snapshots: Snapshots | null = null;
  #freshUntil = 0;
  #changes = 0;

  constructor({ databaseUrl, queryTimeoutMs, source, log }: SnapshotOptions) {
    const onIdleError = (error: Error): void =>
      log.warn({ err: error }, 'database connection lost; the next query reconnects');
    this.#db = openDatabase(openPool(databaseUrl, { max: 2, onIdleError }), queryTimeoutMs);
    this.#source = source;
    this.#log = log;
    this.#loader = new SnapshotLoader(this.#db, source, this.#sync);
  }

  get sourceName(): string {
    return this.#source.name;
  }

  /** Makes another process's load visible at once. */
  async follow(notifications: Pick<Notifications, 'listen'>): Promise<void> {
    await notifications.listen(SNAPSHOTS_CHANNEL, () => {
      this.#changes += 1;
      this.#freshUntil = 0;
    });
  }

  async close(): Promise<void> {
    await this.#source.close?.();
    await this.#db.destroy();
  }

  /** Loads every chain from the source. */
  readonly loadAll = coalesced((): Promise<LoadResult> => this.#loader.load(null, false));

  /** Like `loadAll`, for a page or list. Undefined when the source is slow. */
  loadForDisplay(): Promise<LoadResult | undefined> {
    return within(this.#waitMs, this.loadAll());
  }

  /** Loads one chain from the source. Undefined when it has no files. */
  async reload(chain: string): Promise<StoredSnapshot | undefined> {
    await this.#loader.load(chain, false);
    return this.#snapshots?.get(chain);
  }

  async all(): Promise<Snapshots> {
    if (this.#snapshots && performance.now() < this.#freshUntil) return this.#snapshots;
    try {
      return await this.#sync();
    } catch (error) {
      if (this.#snapshots === null) throw error;
      this.#log.warn({ err: error }, 'could not check for new chain files; using the last snapshot');
      this.#freshUntil = performance.now() + FRESH_MS;
      return this.#snapshots;
    }
  }

  async chains(): Promise<string[]> {
    const hasProfile = ([chain, { files, problems }]: [string, StoredSnapshot]): boolean =>
      files.has(profilePath(chain)) || problems.some(({ path }) => path === profilePath(chain));
    return [...(await this.all())].filter(hasProfile).map(([chain]) => chain);
  }

  async inForce(chain: string): Promise<FilesByPath> {
    return (await this.#snapshot(chain))?.files ?? NO_FILES;
  }

  /** @throws DomainError when the source cannot be read and the chain has no profile to fall back on */
  async latest(chain: string): Promise<FilesByPath> {
    const { latest, sourceError } = await this.#loader.load(chain, true);
    const files = latest.get(chain) ?? NO_FILES;
    if (sourceError === null || files.has(profilePath(chain))) return files;
    throw new DomainError('config_source_unavailable', `The files of ${chain} are not loaded: ${sourceError}.`);
  }

  async lastHash(chain: string, path: string): Promise<string | null> {
    // An unreadable file is the loader's to report.
    const read = this.#source.isLocal ? this.#source.read(path).catch(() => undefined) : undefined;
    const content = read && (await within(this.#waitMs, read));
    if (content) return contentHashOf(content);
    const snapshot = await this.#snapshot(chain);
    const file = snapshot?.files.get(path);
    if (content === null && file?.origin === 'source') return null;
    return (snapshot?.problems.find((problem) => problem.path === path) ?? file)?.hash ?? null;
  }

  get #waitMs(): number {
    return this.#source.isLocal ? WAIT_MS.local : WAIT_MS.remote;
  }

  readonly #sync = coalesced(async (): Promise<Snapshots> => {
    const changes = this.#changes;
    this.#snapshots = await readSnapshots(this.#db, this.#snapshots ?? new Map());
    if (changes === this.#changes) this.#freshUntil = performance.now() + FRESH_MS;
    return this.#snapshots;
  });

  /** A chain without a snapshot is loaded here, so that no role has to wait for the reconciler's first run. */
  async #snapshot(chain: string): Promise<StoredSnapshot | undefined> {
    const known = (await this.all()).get(chain);
    if (known) return known;
    const now = performance.now();
    for (const [name, { at }] of this.#firstLoads)
      if (now - at > RETRY_MS + this.#waitMs) this.#firstLoads.delete(name);
    const load = this.#firstLoads.get(chain) ?? {
      at: now,
      done: within(this.#waitMs, this.#loader.load(chain, false)),
    };
    this.#firstLoads.set(chain, load);
    // Failing is safer than answering that the chain has no rules. The next read tries again.
    await load.done.catch((error: unknown) => {
      this.#firstLoads.delete(chain);
      throw error;
    });
    return this.#snapshots?.get(chain);
  }
}
