import { Readable } from 'node:stream';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import type { Db } from '../db/database.ts';
import { readContent } from './file-store.ts';
import { lookUpUpload } from './upload-problems.ts';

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
