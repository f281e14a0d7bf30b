import { randomUUID } from 'node:crypto';
import type { ChainFile, ChainSnapshot, FileProblem } from '@hoodcloud/domain/chain-config/next-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { storableJson, storableText } from '../../db/storable-json.ts';
import { chainFile, contentHashOf } from '../source/source-reader.ts';

/** Notified when a snapshot is written or removed. */
export const SNAPSHOTS_CHANNEL = 'chain_snapshots';

export interface LoadedChain extends ChainSnapshot {
  /** Why the source could not be read at the last attempt. */
  readonly sourceError: string | null;
}

export interface StoredSnapshot extends LoadedChain {
  readonly version: string;
  /** Rises when the files in force change. 0 until a file has been valid. */
  readonly revision: number;
  readonly hash: string;
  /** When this revision took effect. */
  readonly loadedAt: Date;
}

export type Snapshots = ReadonlyMap<string, StoredSnapshot>;

/** Every chain's snapshot. Only those that differ from `known` are fetched, so usually it is one small query. */
export async function readSnapshots(db: Db, known: Snapshots): Promise<Snapshots> {
  const versions = await db.selectFrom('chain_snapshots').select(['chain_profile_id', 'version']).execute();
  const snapshots = new Map<string, StoredSnapshot>();
  for (const { chain_profile_id: chain, version } of versions) {
    const before = known.get(chain);
    const snapshot = before?.version === version ? before : await readSnapshot(db, chain, before);
    if (snapshot) snapshots.set(chain, snapshot);
  }
  return snapshots;
}

/** One statement, so that the row and its files belong to the same revision. */
async function readSnapshot(db: Db, chain: string, before?: StoredSnapshot): Promise<StoredSnapshot | null> {
  const rows = await db
    .selectFrom('chain_snapshots as s')
    .leftJoin('chain_snapshot_files as f', 'f.chain_profile_id', 's.chain_profile_id')
    .selectAll('s')
    .select(['f.path', 'f.origin', 'f.content'])
    .where('s.chain_profile_id', '=', chain)
    .execute();
  const [row] = rows;
  if (!row) return null;
  const files = new Map<string, ChainFile>();
  for (const { path, origin, content } of rows) {
    if (path === null || origin === null || content === null) continue;
    const file = chainFile(path, origin, content);
    const old = before?.files.get(path);
    files.set(path, old && isSameFile(old, file) ? old : file);
  }
  const { version, revision, hash, loaded_at: loadedAt, source_error: sourceError } = row;
  return { version, revision, hash, loadedAt, sourceError, files, problems: row.problems as unknown as FileProblem[] };
}

function isSameFile(one: ChainFile, other: ChainFile | undefined): boolean {
  return one.hash === other?.hash && one.origin === other.origin;
}

function hashOf({ files }: ChainSnapshot): string {
  const lines = [...files.values()].map(({ path, hash }) => `${hash} ${path}\n`);
  return contentHashOf(Buffer.from(lines.sort().join('')));
}

function isEmpty({ files, problems }: ChainSnapshot): boolean {
  return files.size === 0 && problems.length === 0;
}

export function differs(before: LoadedChain | undefined, next: LoadedChain): boolean {
  if (!before) return !isEmpty(next);
  const errors = ({ problems, sourceError }: LoadedChain): string =>
    storableJson([sourceError, problems.map(({ path, kind, hash, messages }) => [path, kind, hash, messages])]);
  const sameFiles =
    before.files.size === next.files.size &&
    [...next.files.values()].every((file) => isSameFile(file, before.files.get(file.path)));
  return !sameFiles || errors(before) !== errors(next);
}

/**
 * Replaces a snapshot, unless another loader has replaced it since `before` was read. That loader may have seen newer
 * files, so the caller must read the source again.
 * @returns whether it was written
 */
export async function writeSnapshot(
  tx: Db,
  chain: string,
  before: StoredSnapshot | undefined,
  next: LoadedChain,
): Promise<boolean> {
  const hash = hashOf(next);
  const isNew = before ? hash !== before.hash : next.files.size > 0;
  const row = {
    version: randomUUID(),
    revision: (before?.revision ?? 0) + (isNew ? 1 : 0),
    hash,
    loaded_at: before && !isNew ? before.loadedAt : new Date(),
    problems: storableJson(next.problems),
    source_error: next.sourceError && storableText(next.sourceError),
  };
  const written = before
    ? await tx
        .updateTable('chain_snapshots')
        .set(row)
        .where('chain_profile_id', '=', chain)
        .where('version', '=', before.version)
        .returning('version')
        .executeTakeFirst()
    : await tx
        .insertInto('chain_snapshots')
        .values({ chain_profile_id: chain, ...row })
        .onConflict((conflict) => conflict.doNothing())
        .returning('version')
        .executeTakeFirst();
  if (!written) return false;
  if (isEmpty(next)) await tx.deleteFrom('chain_snapshots').where('chain_profile_id', '=', chain).execute();
  else await writeFiles(tx, chain, before, next);
  await sql`select pg_notify(${SNAPSHOTS_CHANNEL}, '')`.execute(tx);
  return true;
}

async function writeFiles(
  tx: Db,
  chain: string,
  before: ChainSnapshot | undefined,
  next: ChainSnapshot,
): Promise<void> {
  const outdated = [...(before?.files.values() ?? [])].filter((file) => !isSameFile(file, next.files.get(file.path)));
  await sql`
    delete from chain_snapshot_files
     where chain_profile_id = ${chain} and path = any(${outdated.map(({ path }) => path)})`.execute(tx);
  for (const file of next.files.values()) {
    if (isSameFile(file, before?.files.get(file.path))) continue;
    const { path, origin, content } = file;
    const values = { chain_profile_id: chain, path, origin, content: Buffer.from(content) };
    await tx.insertInto('chain_snapshot_files').values(values).execute();
  }
}
