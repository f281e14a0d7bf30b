import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_STORED_BYTES } from '@hoodcloud/domain/release/stored-file';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { type RawBuilder, type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Tables } from '../db/generated/tables.ts';

/** Every chunk of a file but its last has this size. Stored files depend on it. */
export const CHUNK_BYTES = 256 * 1024;
/** A file whose writer has been silent for this long is abandoned. */
export const WRITER_LEASE_SECONDS = 120;
/** How often a reader looks for the next chunk of a file that is still arriving. */
const POLL_MS = 200;

export type StoredFile = Selectable<Tables['stored_files']>;

/** A time by the database's clock. */
export function inSeconds(seconds: number): RawBuilder<Date> {
  return sql<Date>`now() + make_interval(secs => ${seconds})`;
}

/** The complete upload with this checksum, or null. */
export async function findUpload(db: Db, checksum: string): Promise<StoredFile | null> {
  const found = await db
    .selectFrom('stored_files')
    .selectAll()
    .where('checksum', '=', checksum)
    .where('origin', 'is', null)
    .where('state', '=', 'complete')
    .executeTakeFirst();
  return found ?? null;
}

/** @throws DomainError `file_too_large` */
export function requireStorable(bytes: number): void {
  if (bytes <= MAX_STORED_BYTES) return;
  throw new DomainError(
    'file_too_large',
    `The control plane stores files of up to ${MAX_STORED_BYTES / 1024 ** 3} GiB. Let hosts download a larger one from a server of your own.`,
  );
}

/**
 * Writes the content of a file that is `receiving`, one chunk per statement, so that neither memory nor a connection is
 * held. The last chunk is written only once the checksum matches, so no reader ever gets a whole wrong file.
 * @returns the size in bytes
 * @throws DomainError `checksum_mismatch` | `file_too_large`; the caller removes what was written
 */
export async function writeContent(
  db: Db,
  { id, checksum }: Pick<StoredFile, 'id' | 'checksum'>,
  source: AsyncIterable<Uint8Array>,
): Promise<number> {
  const hash = createHash('sha256');
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  let [size, filled, position] = [0, 0, 0];
  for await (const bytes of source) {
    size += bytes.length;
    requireStorable(size);
    hash.update(bytes);
    for (let from = 0; from < bytes.length;) {
      if (filled === CHUNK_BYTES) {
        await writeChunk(db, id, position++, chunk);
        filled = 0;
      }
      const part = bytes.subarray(from, from + CHUNK_BYTES - filled);
      chunk.set(part, filled);
      filled += part.length;
      from += part.length;
    }
  }
  const found = `sha256:${hash.digest('hex')}`;
  if (found !== checksum) {
    throw new DomainError('checksum_mismatch', `The ${size} bytes that arrived have ${found}, not ${checksum}.`);
  }
  await writeChunk(db, id, position, chunk.subarray(0, filled));
  return size;
}

async function writeChunk(db: Db, id: string, position: number, content: Buffer): Promise<void> {
  await sql`
    with renewed as (update stored_files set kept_until = ${inSeconds(WRITER_LEASE_SECONDS)} where id = ${id})
    insert into stored_file_chunks (file_id, position, content) values (${id}, ${position}, ${content})`.execute(db);
}

/** One chunk of a file; null if it is not there. */
export type ReadChunk = (id: string, position: number) => Promise<Buffer | null>;

export function chunksOf(db: Db): ReadChunk {
  return async (id, position) => {
    const row = await db
      .selectFrom('stored_file_chunks')
      .select('content')
      .where('file_id', '=', id)
      .where('position', '=', position)
      .executeTakeFirst();
    return row?.content ?? null;
  };
}

export interface Reading {
  /** The first byte to read. */
  readonly offset?: number;
  readonly signal?: AbortSignal;
  readonly readChunk?: ReadChunk;
}

/**
 * The bytes of a file. A file that is still arriving is read as it grows.
 * @throws DomainError `file_unavailable` if it fails, is abandoned or is deleted meanwhile
 */
export async function* readContent(
  db: Db,
  id: string,
  { offset = 0, signal, readChunk = chunksOf(db) }: Reading = {},
): AsyncGenerator<Buffer> {
  let position = Math.floor(offset / CHUNK_BYTES);
  for (;;) {
    signal?.throwIfAborted();
    const chunk = await readChunk(id, position);
    if (chunk !== null) {
      yield chunk.subarray(Math.max(0, offset - position * CHUNK_BYTES));
      position += 1;
      continue;
    }
    const file = await db
      .selectFrom('stored_files')
      .select(['state', 'size_bytes', 'error', sql<boolean>`kept_until < now()`.as('expired')])
      .where('id', '=', id)
      .executeTakeFirst();
    if (file?.state === 'complete') {
      if (position * CHUNK_BYTES >= (file.size_bytes ?? 0)) return;
      // The chunk may have been written between the two statements.
      if ((await readChunk(id, position)) !== null) continue;
    }
    if (file?.state !== 'receiving' || file.expired) {
      throw new DomainError('file_unavailable', file?.error ?? 'The control plane no longer has the file.');
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}
