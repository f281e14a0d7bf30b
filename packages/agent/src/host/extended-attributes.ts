import { spawn } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';
import { checksumOf } from './file-hash.ts';
import { HostError } from './host-error.ts';
import { callProgram, plainEnvironment } from './run-command.ts';
import { callTimeoutMs } from './work-progress.ts';

const TIMEOUT_MS = 20_000;
const BLOCK = 512;
/** Signatures of the file's content. Copied to a new binary, they would make the kernel refuse to run it. */
const SEALS = ['security.ima', 'security.evm'];

/** What a file has besides owner, mode and times: POSIX ACL, file capabilities, security label, user attributes. */
export interface ExtendedAttributes {
  /** Sorted, e.g. `security.capability`, `system.posix_acl_access`. */
  readonly names: readonly string[];
  /** `sha256:<hex>` of names and values. */
  readonly checksum: string;
}

/**
 * Copies the owner, mode, ACL and extended attributes of `from` to `to`, in that order, because changing the owner
 * drops capabilities. Content and times are unchanged, and the caller fsyncs. It uses GNU `cp`, because Node has no API
 * for extended attributes.
 * @throws HostError `attributes_unsupported` when one of them can't be kept
 */
export async function copyAttributes(from: string, to: string): Promise<void> {
  const args = ['--attributes-only', '--preserve=mode,ownership,xattr', '--', from, to];
  const { code, stderr } = await callProgram('cp', args, AbortSignal.timeout(callTimeoutMs(TIMEOUT_MS))).catch(
    (error) => {
      throw errnoOf(error) === 'ENOENT' ? notGnu('cp', 'coreutils') : error;
    },
  );
  if (code === 0) return;
  if (/unrecognized option/.test(stderr)) throw notGnu('cp', 'coreutils');
  throw unsupported(`owner, mode and extended attributes of ${from} can't be copied to ${to}: ${firstLine(stderr)}`);
}

/**
 * Lists the extended attributes of a file as they are now, read by GNU `tar`.
 * @throws HostError `attributes_unsupported` when they can't be read
 */
export async function extendedAttributesOf(path: string): Promise<ExtendedAttributes> {
  const records = [...(await paxRecords(path))].filter(([key]) => key.startsWith('SCHILY.xattr.'));
  const entries = records.map(([key, value]): [string, string] => [key.slice('SCHILY.xattr.'.length), value]);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return { names: entries.map(([name]) => name), checksum: checksumOf(JSON.stringify(entries)) };
}

/**
 * Checks that a file's attributes can be copied to a file with different content.
 * @throws HostError `attributes_unsupported` naming the seal
 */
export function refuseSeals(path: string, { names }: ExtendedAttributes): void {
  const seal = SEALS.find((name) => names.includes(name));
  if (seal === undefined) return;
  throw unsupported(
    `${path} is sealed by ${seal}, which is valid only for its current content: sign the new file manually`,
  );
}

/** Reads the pax header that `tar` writes before the file, and stops before the file's content. */
function paxRecords(path: string): Promise<Map<string, string>> {
  const args = ['--create', '--format=pax', '--xattrs', '--xattrs-include=*', '--file=-'];
  return new Promise((resolve, reject) => {
    const tar = spawn('tar', [...args, '-C', dirname(path), `./${basename(path)}`], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: callTimeoutMs(TIMEOUT_MS),
      env: plainEnvironment(),
    });
    let archive = Buffer.alloc(0);
    let said = '';
    tar.stderr.on('data', (chunk: Buffer) => {
      said += chunk.toString();
    });
    tar.stdout.on('data', (chunk: Buffer) => {
      archive = Buffer.concat([archive, chunk]);
      if (headerEnd(archive) !== null) tar.kill();
    });
    tar.on('error', (error) => reject(errnoOf(error) === 'ENOENT' ? notGnu('tar', 'tar') : error));
    tar.on('close', () => {
      const end = headerEnd(archive);
      if (said === '' && end !== null) resolve(parsePax(archive.subarray(BLOCK, end)));
      else if (/unrecognized option/.test(said)) reject(notGnu('tar', 'tar'));
      else reject(unsupported(`the extended attributes of ${path} can't be read: ${firstLine(said)}`));
    });
  });
}

/** The end of the pax header; null until all of it has arrived. A missing header counts as empty. */
function headerEnd(archive: Buffer): number | null {
  if (archive.length < BLOCK) return null;
  if (archive.toString('latin1', 156, 157) !== 'x') return BLOCK;
  const size = Number.parseInt(archive.toString('latin1', 124, 135), 8);
  return archive.length < BLOCK + size ? null : BLOCK + size;
}

/** `LENGTH KEY=VALUE\n`, the length in bytes of the whole record; values are bytes, kept as latin1. */
function parsePax(header: Buffer): Map<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < header.length;) {
    const space = header.indexOf(' ', at);
    const length = Number.parseInt(header.toString('latin1', at, space), 10);
    const record = header.toString('latin1', space + 1, at + length - 1);
    const equals = record.indexOf('=');
    records.set(record.slice(0, equals), record.slice(equals + 1));
    at += length;
  }
  return records;
}

function notGnu(program: string, packageName: string): HostError {
  return unsupported(
    `GNU ${program} is required to preserve ACLs, capabilities and labels of files: install the package ${packageName}`,
  );
}

function unsupported(sentence: string): HostError {
  return new HostError('attributes_unsupported', sentence);
}

function firstLine(text: string): string {
  return text.trim().split('\n')[0] ?? '';
}
