import { createHash, type Hash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { basename } from 'node:path';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { AgentError } from '../../../errors/agent-error.ts';
import type { FileAttributes } from '../../../host/atomic-file.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { partBeside, writePartFile, writeWhole } from '../../../host/part-file.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DownloadAnswer, DownloadPolicy } from './download-policy.ts';
import {
  type Backoff,
  DEFAULT_BACKOFF,
  downloadFailed,
  givenUp,
  openDownload,
  RangeRefused,
  waitBeforeTry,
} from './download-request.ts';

export interface Download extends DownloadPolicy {
  readonly url: string;
  /** `sha256:<hex>` of the downloaded bytes. */
  readonly checksum: string;
  /** Written as `{target}.part`, and renamed once the checksum matches. */
  readonly target: string;
  readonly attributes: FileAttributes;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: { receivedBytes: number; totalBytes: number | null }) => void;
  /** Called with the announced size before the first byte is written. */
  readonly requireSpace: (bytes: number) => Promise<void>;
  /** A further check of the complete file, before it is renamed. */
  readonly verify?: (path: string) => Promise<void>;
  readonly backoff?: Backoff;
  /** The time that the download has, if known. The control plane's copy gets half of it. */
  readonly budgetMs?: number | undefined;
}

/** The origin is asked instead if the control plane sends nothing for this long. */
const GATEWAY_SILENCE_MS = 15_000;

/** What has arrived so far. */
interface Arrived {
  hash: Hash;
  bytes: number;
  /** Assembled from several responses, so a wrong checksum may be caused by the resume. */
  joined: boolean;
  total: number | null;
  /** Shows on resume that the rest belongs to the same file. */
  etag: string | null;
}

/**
 * Downloads and hashes a file. An interrupted transfer resumes if the server supports ranges. Permanent errors fail
 * immediately, and a failure leaves nothing behind.
 * @throws RuntimeError `download_refused` | `download_failed` | `checksum_mismatch`
 */
export async function downloadArtifact(download: Download): Promise<void> {
  const { cache, checksum, signal } = download;
  await (cache ? cache.inTurn(checksum, signal, () => fetchFile(download)) : fetchFile(download));
}

async function fetchFile(download: Download): Promise<void> {
  const part = partBeside(download.target);
  await explainingHostErrors(`download to ${part}`, () =>
    writePartFile(download.target, download.attributes, async (file) => {
      const cached = await copyFromCache(download, file);
      let arrived = cached ?? (await receiveShared(download, file));
      // A proxy may resume with the right length but the wrong bytes, so try once more without resuming.
      if (arrived.joined && !isWanted(download, arrived))
        arrived = await receive(download, file, nothingArrived(), false);
      requireChecksum(download, arrived);
      await download.verify?.(part);
      if (cached === null) await download.cache?.keep(download.checksum, part);
    }),
  );
}

/** Null if the host has no copy with the right checksum. */
async function copyFromCache(download: Download, file: FileHandle): Promise<Arrived | null> {
  const copy = download.cache && (await open(download.cache.pathOf(download.checksum), 'r').catch(() => null));
  if (!copy) return null;
  const arrived = nothingArrived();
  try {
    await download.requireSpace((await copy.stat()).size);
    for await (const bytes of copy.createReadStream({ autoClose: false, highWaterMark: 1 << 20 })) {
      await writeWhole(file, bytes, arrived.bytes);
      arrived.hash.update(bytes);
      arrived.bytes += bytes.length;
    }
  } finally {
    await copy.close();
  }
  return isWanted(download, arrived) ? arrived : null;
}

/**
 * Takes a release from the control plane, which fetches it once for all hosts. Nothing depends on that: if it refuses,
 * fails or is slow, the origin is asked for the rest.
 */
async function receiveShared(download: Download, file: FileHandle): Promise<Arrived> {
  const { gateway, url, checksum, budgetMs } = download;
  const arrived = nothingArrived();
  if (gateway === undefined || isUploadUrl(url)) return receive(download, file, arrived);
  const slow = new AbortController();
  const silence = setTimeout(() => slow.abort(), GATEWAY_SILENCE_MS);
  const deadline = budgetMs === undefined ? undefined : setTimeout(() => slow.abort(), budgetMs / 2);
  const onProgress: Download['onProgress'] = (progress) => {
    silence.refresh();
    download.onProgress(progress);
  };
  try {
    const signal = AbortSignal.any([download.signal, slow.signal]);
    const answer = await gateway({ url, checksum, from: 0, signal }).catch(() => null);
    if (answer !== null) await writeAnswer({ ...download, onProgress }, file, arrived, answer);
    if (answer !== null && isWanted(download, arrived)) return arrived;
    Object.assign(arrived, nothingArrived());
  } catch (error) {
    // Any other failure is the control plane's, which logs it.
    if (error instanceof AgentError ? error.code !== 'download_refused' : isDiskError(error as Error)) throw error;
  } finally {
    clearTimeout(silence);
    clearTimeout(deadline);
  }
  return receive(download, file, arrived);
}

/** @param mayJoin whether an interrupted transfer may resume; otherwise every try starts from the beginning */
async function receive(download: Download, file: FileHandle, begun: Arrived, mayJoin = true): Promise<Arrived> {
  const backoff = download.backoff ?? DEFAULT_BACKOFF;
  let arrived = begun;
  let fruitless = 0;
  for (;;) {
    if (!mayJoin) arrived = nothingArrived();
    const before = arrived.bytes;
    try {
      const answer = await openDownload({ ...download, from: arrived.bytes, total: arrived.total, etag: arrived.etag });
      return await writeAnswer(download, file, arrived, answer);
    } catch (error) {
      if (error instanceof AgentError || !(error instanceof Error) || isDiskError(error)) throw error;
      if (download.signal.aborted) throw tooLate(download, error);
      fruitless = mayJoin && arrived.bytes > before ? 1 : fruitless + 1;
      if (error instanceof RangeRefused) arrived = nothingArrived();
      if (fruitless >= backoff.fruitlessTries) throw givenUp(download.url, fruitless, error);
      if (!(await waitBeforeTry(fruitless, backoff, error, download.signal))) throw tooLate(download, error);
    }
  }
}

async function writeAnswer(
  download: Download,
  file: FileHandle,
  arrived: Arrived,
  answer: DownloadAnswer,
): Promise<Arrived> {
  try {
    if (answer.resumed) arrived.joined = true;
    else {
      await file.truncate(0);
      Object.assign(arrived, nothingArrived());
    }
    arrived.total = answer.total;
    arrived.etag = answer.etag;
    if (arrived.bytes === 0 && answer.total !== null) await download.requireSpace(answer.total);
    for await (const chunk of answer.body) {
      const bytes = chunk as Buffer;
      if (answer.total === null) await requireSpaceNow(download, arrived.bytes, bytes.length);
      await writeWhole(file, bytes, arrived.bytes);
      arrived.hash.update(bytes);
      arrived.bytes += bytes.length;
      download.onProgress({ receivedBytes: arrived.bytes, totalBytes: arrived.total });
    }
  } finally {
    answer.close();
  }
  if (arrived.total !== null && arrived.bytes < arrived.total) {
    throw new Error(`the connection ended after ${arrived.bytes} of ${arrived.total} bytes`);
  }
  return arrived;
}

function nothingArrived(): Arrived {
  return { hash: createHash('sha256'), bytes: 0, joined: false, total: null, etag: null };
}

/** A body of unknown length may never end, so the free space is checked repeatedly while it arrives. */
async function requireSpaceNow(download: Download, arrived: number, next: number): Promise<void> {
  const step = 16 * 1024 * 1024;
  if (arrived === 0 || Math.floor((arrived + next) / step) > Math.floor(arrived / step)) {
    await download.requireSpace(step);
  }
}

function isWanted({ checksum }: Download, { hash }: Arrived): boolean {
  return `sha256:${hash.copy().digest('hex')}` === checksum;
}

function requireChecksum(download: Download, arrived: Arrived): void {
  if (isWanted(download, arrived)) return;
  const checksum = `sha256:${arrived.hash.digest('hex')}`;
  throw new RuntimeError(
    'checksum_mismatch',
    `${maskUrls(download.url)} delivered ${arrived.bytes} bytes with ${checksum}, but the manifest expects ${download.checksum}: correct the manifest or the file at that URL`,
  );
}

function tooLate({ target, url }: Download, last: Error): RuntimeError {
  return downloadFailed(`${basename(target)} could not be downloaded from ${maskUrls(url)} in time`, last);
}

/** Errors such as ENOSPC come from the local disk and not the network, so a retry does not help. */
function isDiskError(error: Error): boolean {
  // A firewall makes connect() fail with EACCES or EPERM too.
  if (error instanceof AggregateError || ('syscall' in error && error.syscall === 'connect')) return false;
  return 'code' in error && ['ENOSPC', 'EDQUOT', 'EROFS', 'EIO', 'EACCES', 'EPERM'].includes(String(error.code));
}
