import { createHash } from 'node:crypto';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { assetHeaders } from '@hoodcloud/domain/network/release-hosts';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { KEEP_FETCHED_DAYS } from '@hoodcloud/domain/release/stored-file';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { storableText } from '../db/storable-json.ts';
import type { Services } from '../feature/feature.ts';
import type { FindCredential } from '../manifests/download-credentials.ts';
import { guardedFetch } from '../network/guarded-fetch.ts';
import { inSeconds, requireStorable, type StoredFile, WRITER_LEASE_SECONDS, writeContent } from './file-store.ts';

/** Hosts wait meanwhile, and a firewall that drops packets shows only as silence. */
const SILENCE_MS = 10_000;
/** After a failure, hosts are sent to the origin at once for this long. */
const RETRY_AFTER_SECONDS = 60;

/** How a gateway reaches the origins of releases. */
export interface OriginAccess {
  /** Origins that may be plain http or inside a private network. */
  readonly privateOrigins: readonly string[];
  readonly findCredential: FindCredential;
}

/**
 * Fetches a release from its origin once, whichever gateways its hosts ask. A copy belongs to its URL: an upload or
 * another URL's file with the same checksum is never used, because that would get around a chain's allowed origins.
 */
export class SharedDownloads {
  readonly #services: Services;
  readonly #fetch: typeof fetch;
  readonly #stopping = new AbortController();
  readonly #running = new Set<Promise<void>>();

  constructor(services: Services, { privateOrigins, findCredential }: OriginAccess) {
    this.#services = services;
    this.#fetch = guardedFetch(privateOrigins, async (url) => {
      const credential = await findCredential(url.href);
      return { ...assetHeaders(url), ...(credential && { [credential.header]: credential.value }) };
    });
  }

  /**
   * The copy of a download, which may still be arriving or have failed. The first caller starts the fetch, which goes
   * on without it. Null if the copy was removed just now.
   */
  async copyOf(url: string, checksum: string): Promise<StoredFile | null> {
    const { db, log } = this.#services;
    const origin = createHash('sha256').update(url).digest('hex');
    const isCopy = sql<boolean>`checksum = ${checksum} and origin = ${origin}`;
    await db
      .deleteFrom('stored_files')
      .where(isCopy)
      .where(sql<boolean>`state <> 'complete' and kept_until < now()`)
      .execute();
    const claimed = await db
      .insertInto('stored_files')
      .values({ checksum, origin, kept_until: inSeconds(WRITER_LEASE_SECONDS) })
      .onConflict((conflict) => conflict.doNothing())
      .returningAll()
      .executeTakeFirst();
    if (!claimed) return (await db.selectFrom('stored_files').selectAll().where(isCopy).executeTakeFirst()) ?? null;
    const running = this.#download(claimed, url)
      .catch((error: unknown) => this.#fail(claimed, url, error))
      .catch((error: unknown) => log.warn({ err: error, checksum }, 'a failed download could not be recorded'))
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
    return claimed;
  }

  /** Aborts the fetches, so that another gateway can take them over. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#running);
  }

  async #download(file: StoredFile, url: string): Promise<void> {
    const { db, log } = this.#services;
    const row = db.updateTable('stored_files').where('id', '=', file.id);
    const ended = new AbortController();
    const silence = setTimeout(() => ended.abort(), SILENCE_MS);
    try {
      const signal = AbortSignal.any([ended.signal, this.#stopping.signal]);
      const { ok, status, headers, body } = await this.#fetch(url, {
        headers: { 'accept-encoding': 'identity' },
        signal,
      });
      if (!ok || body === null) throw new Error(`the server answered ${status}`);
      const announced = Number(headers.get('content-length'));
      requireStorable(announced || 0);
      if (announced > 0) await row.set({ size_bytes: announced }).execute();
      const size = await writeContent(db, file, refreshing(silence, body));
      await row
        .set({ state: 'complete', size_bytes: size, kept_until: inSeconds(KEEP_FETCHED_DAYS * 86_400) })
        .execute();
      log.info({ url: maskUrls(url), checksum: file.checksum, bytes: size }, 'fetched a release for the fleet');
    } catch (cause) {
      throw ended.signal.aborted ? new Error(`no data for ${SILENCE_MS / 1000} s`, { cause }) : cause;
    } finally {
      clearTimeout(silence);
      ended.abort();
    }
  }

  async #fail({ id, checksum }: StoredFile, url: string, cause: unknown): Promise<void> {
    const { db, log } = this.#services;
    const isStopping = this.#stopping.signal.aborted;
    const why = cause instanceof DomainError ? cause.message : networkErrorText(cause);
    const error = storableText(maskUrls(isStopping ? 'the gateway is shutting down' : why), 1000);
    log.warn({ url: maskUrls(url), checksum, why: error }, 'could not fetch a release; hosts download it themselves');
    await db.transaction().execute(async (tx) => {
      const kept_until = inSeconds(isStopping ? 0 : RETRY_AFTER_SECONDS);
      await tx.updateTable('stored_files').set({ state: 'failed', error, kept_until }).where('id', '=', id).execute();
      await tx.deleteFrom('stored_file_chunks').where('file_id', '=', id).execute();
    });
  }
}

async function* refreshing(timer: NodeJS.Timeout, body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const bytes of body) {
    timer.refresh();
    yield bytes;
  }
}
