import { Readable } from 'node:stream';
import type { UploadView } from '@hoodcloud/contracts/http/stored-manifests';
import { isUploadUrl, KEEP_UPLOAD_DAYS, type UploadAddress, uploadUrl } from '@hoodcloud/domain/release/stored-file';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import { chainSubject } from '../manifests/chain-subject.ts';
import { NEEDED_BY } from './file-needs.ts';
import { findUpload, inSeconds, readContent, WRITER_LEASE_SECONDS, writeContent } from './file-store.ts';
import { lookUpUpload } from './upload-problems.ts';

interface Audit {
  readonly actor: string;
  readonly reason: string | null;
}

export interface NewUpload extends UploadAddress, Audit {
  readonly chain: string;
}

/**
 * Receives and verifies a file, and removes it again unless `commit` stores it. Nobody can read it before that.
 * @param commit runs `store` in a transaction
 * @throws DomainError `checksum_mismatch` | `file_too_large`, and the errors of `source`
 */
export async function receiveUpload(
  db: Db,
  upload: NewUpload,
  source: AsyncIterable<Uint8Array>,
  commit: (store: (tx: Db) => Promise<UploadView>) => Promise<UploadView>,
): Promise<UploadView> {
  const { checksum, name, chain, actor } = upload;
  const { id } = await db
    .insertInto('stored_files')
    .values({ checksum, name, chain_profile_id: chain, created_by: actor, kept_until: inSeconds(WRITER_LEASE_SECONDS) })
    .returning('id')
    .executeTakeFirstOrThrow();
  try {
    const size = await writeContent(db, { id, checksum }, source);
    return await commit((tx) => storeUpload(tx, upload, { id, size }));
  } finally {
    await db.deleteFrom('stored_files').where('id', '=', id).where('state', '=', 'receiving').execute();
  }
}

/** A file that is already there is kept for the full time again. */
async function storeUpload(tx: Db, upload: NewUpload, received: { id: string; size: number }): Promise<UploadView> {
  const { checksum, name, chain } = upload;
  await sql`select pg_advisory_xact_lock(hashtextextended(${`upload ${checksum}`}, 0))`.execute(tx);
  const keep = (id: string) =>
    tx
      .updateTable('stored_files')
      .set({ state: 'complete', size_bytes: received.size, kept_until: inSeconds(KEEP_UPLOAD_DAYS * 86_400) })
      .where('id', '=', id)
      .returning('id')
      .executeTakeFirst();
  const earlier = await findUpload(tx, checksum);
  if (earlier === null || !(await keep(earlier.id))) await keep(received.id);
  const [stored] = await listUploads(tx, checksum);
  if (stored === undefined) throw new Error(`${checksum} is not listed after it was stored`);
  const view = { ...stored, name, url: uploadUrl(upload) };
  await record(tx, 'upload_stored', { ...view, chain_profile_id: chain }, upload);
  return view;
}

/** Every upload, the newest first, or the one with a checksum. */
export async function listUploads(db: Db, checksum?: string): Promise<UploadView[]> {
  const rows = await db
    .selectFrom('stored_files as f')
    .selectAll('f')
    .select(NEEDED_BY.as('needed_by'))
    .where('origin', 'is', null)
    .where('state', '=', 'complete')
    .$if(checksum !== undefined, (query) => query.where('checksum', '=', checksum ?? ''))
    .orderBy('created_at', 'desc')
    .execute();
  return rows.map((row) => ({
    url: uploadUrl({ checksum: row.checksum, name: row.name ?? '' }),
    checksum: row.checksum,
    name: row.name ?? '',
    size_bytes: row.size_bytes ?? 0,
    chain_profile_id: row.chain_profile_id ?? '',
    created_by: row.created_by ?? '',
    created_at: row.created_at.toISOString(),
    kept_until: row.kept_until.toISOString(),
    needed_by: row.needed_by,
  }));
}

/** @throws DomainError `upload_needed` */
export async function removeUpload(tx: Db, upload: UploadView, audit: Audit): Promise<void> {
  const { name, checksum, needed_by } = upload;
  if (needed_by.length > 0) {
    throw new DomainError('upload_needed', `${name} is still needed by ${needed_by.join(', ')}.`, { needed_by });
  }
  await tx
    .deleteFrom('stored_files')
    .where('checksum', '=', checksum)
    .where('origin', 'is', null)
    .where('state', '=', 'complete')
    .execute();
  await record(tx, 'upload_removed', upload, audit);
}

function record(
  tx: Db,
  kind: 'upload_stored' | 'upload_removed',
  { chain_profile_id, name, checksum, size_bytes }: UploadView,
  { actor, reason }: Audit,
): Promise<void> {
  const data = { chain_profile_id, name, checksum, size_bytes, reason };
  return appendEvent(tx, { kind, ...chainSubject(chain_profile_id), actor, data });
}

/** A `fetch` that answers the URLs of uploads from the database, so that code which reads releases can read them too. */
export function withUploads(db: Db, others: typeof fetch): typeof fetch {
  return async (input, init) => {
    if (!isUploadUrl(String(input))) return others(input, init);
    const found = await lookUpUpload(db, String(input));
    if (!('file' in found)) return new Response(null, { status: 404 });
    const content = readContent(db, found.file.id, init?.signal ? { signal: init.signal } : {});
    const body = Readable.toWeb(Readable.from(content, { objectMode: false })) as ReadableStream;
    return new Response(body, { headers: { 'content-length': String(found.file.size_bytes) } });
  };
}
