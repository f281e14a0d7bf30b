import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Keyring } from '@hoodcloud/contracts/signature/keyring';
import type { ArtifactSignature } from '@hoodcloud/domain/release/target-artifact';
import { CliError, UsageError } from '../core/cli-error.ts';
import { type LocalFile, readLocalFile } from './upload-file.ts';

const ENDINGS = ['.minisig', '.sigstore.json', '.bundle', '.asc', '.sig'];
/** The most that agents read. */
const MAX_BYTES = 1024 * 1024;

export interface LocalSignature {
  readonly signature: ArtifactSignature;
  /** The signature, and the checksum list that it covers if there is one. */
  readonly files: readonly LocalFile[];
}

function formatOf(path: string): ArtifactSignature['format'] {
  if (path.endsWith('.minisig')) return 'minisign';
  return /\.(json|bundle)$/.test(path) ? 'cosign_bundle' : 'openpgp';
}

/**
 * The signature that was named or lies beside the file, checked with the code that hosts use if keys are known.
 * @returns null if there is none and none is required
 * @throws CliError, and AgentError for a signature that is not valid
 */
export async function localSignature(
  file: LocalFile,
  given: string | undefined,
  keys: Keyring | null,
  signal: AbortSignal,
): Promise<LocalSignature | null> {
  const hasKey = (path: string): boolean => keys?.formats.includes(formatOf(path)) ?? true;
  const path = given ?? ENDINGS.map((ending) => file.path + ending).find((one) => existsSync(one) && hasKey(one));
  if (path === undefined) {
    if (keys === null) return null;
    throw new CliError(`${file.path} must be signed by a key from ${keys.by}, and no such signature is beside it.`, {
      next: `sign it (minisign -Sm ${file.path}, or gpg --detach-sign), or name the signature with --signature FILE`,
    });
  }
  // SHA256SUMS.asc signs the list SHA256SUMS, not the file.
  const signed = path.replace(/\.(minisig|sigstore\.json|bundle|asc|sig)$/, '');
  const isOfList =
    signed !== path &&
    resolve(signed) !== resolve(file.path) &&
    /sums?\b/i.test(signed.replace(/.*\//, '')) &&
    existsSync(signed);
  const own = await readLocalFile(path, signal);
  const list = isOfList ? await readLocalFile(signed, signal) : null;
  const files = list === null ? [own] : [own, list];
  const large = files.find(({ size }) => size > MAX_BYTES);
  if (large) throw new UsageError(`${large.path} is too large to be a signature or a checksum list.`);
  const format = formatOf(path);
  await keys?.verify(file, { format, url: path, checksums_url: list?.path }, (one) => readFile(one), signal);
  return { signature: { format, url: own.url, ...(list && { checksums_url: list.url }) }, files };
}
