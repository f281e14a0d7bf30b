import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UploadView } from '@hoodcloud/contracts/http/stored-manifests';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { MAX_STORED_BYTES, type UploadAddress, uploadName, uploadUrl } from '@hoodcloud/domain/release/stored-file';
import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';

/** A file that expires sooner is sent again, which renews it. */
const ENOUGH_TIME_MS = 7 * 86_400_000;

/** A file on this machine, and the URL that it has once it is uploaded. */
export interface LocalFile extends UploadAddress {
  readonly path: string;
  readonly size: number;
  readonly url: string;
}

export interface UploadOptions {
  readonly chain: string;
  readonly reason?: string | undefined;
}

/** Reads `[platform=]value`. */
export function splitPlatform(text: string): { readonly platform: string | undefined; readonly value: string } {
  const [, platform, value = ''] = /^(?:([a-z0-9]+\/[a-z0-9]+)=)?(.*)$/s.exec(text) ?? [];
  return { platform, value };
}

/** Hashes a file. @throws UsageError if it cannot be read or is too large */
export async function readLocalFile(path: string, signal: AbortSignal): Promise<LocalFile> {
  const hash = createHash('sha256');
  try {
    const found = await stat(path);
    if (!found.isFile()) throw new UsageError(`${path} is not a file. Name the binary, or an archive of it.`);
    if (found.size === 0) throw new UsageError(`${path} is empty.`);
    if (found.size > MAX_STORED_BYTES) {
      throw new UsageError(`${path} has ${bytesText(found.size)}, and the limit is ${bytesText(MAX_STORED_BYTES)}.`, {
        next: 'compress it, or let hosts download it from a server of your own',
      });
    }
    for await (const bytes of createReadStream(path, { signal })) hash.update(bytes);
    const address = { checksum: `sha256:${hash.digest('hex')}`, name: uploadName(basename(path)) };
    return { ...address, path, size: found.size, url: uploadUrl(address) };
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw new UsageError(code === 'ENOENT' ? `There is no file ${path}.` : `${path} cannot be read (${code}).`);
  }
}

/** Sends a file to the control plane, unless that has it already. */
export async function uploadFile(
  io: CommandIo,
  file: LocalFile,
  { chain, reason }: UploadOptions,
): Promise<UploadView> {
  const { path, name, size, url } = file;
  const sha256 = bareSha256(file.checksum);
  const known = await io.api.get<UploadView>(PATHS.upload(sha256)).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return null;
    throw error;
  });
  const timeLeft = known === null ? 0 : Date.parse(known.kept_until) - io.context.now().getTime();
  if (known !== null && timeLeft > ENOUGH_TIME_MS) {
    io.remark(`The control plane already has ${path}`);
    return { ...known, name, url };
  }
  io.remark(`Uploading ${path} (${bytesText(size)})`);
  const content = { [Symbol.asyncIterator]: () => createReadStream(path)[Symbol.asyncIterator]() };
  try {
    return await io.api.putFile<UploadView>(PATHS.chainUpload(chain, sha256, name), { content, size }, { reason });
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 413 && error.code !== 'file_too_large')) throw error;
    throw new UsageError(`A proxy in front of the control plane refused ${path} as too large.`, {
      next: 'raise its limit for request bodies, such as client_max_body_size in nginx',
    });
  }
}

/** Whether a rollout installs exactly these `--file` builds. A version may be rebuilt, so its name does not say. */
export async function installsBuilds(
  rollout: RolloutDetail,
  given: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const artifacts = Object.values(rollout.artifacts ?? {});
  const installed = [rollout.target_binary_checksum, ...artifacts.map(({ checksum }) => checksum)];
  const files = await Promise.all(given.map((text) => readLocalFile(splitPlatform(text).value, signal)));
  return files.every(({ checksum }) => installed.includes(checksum));
}
