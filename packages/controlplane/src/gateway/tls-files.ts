import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { readTextFile } from '@hoodcloud/contracts/common/read-input-file';
import type { Logger } from '../feature/feature.ts';
import type { GatewayTls } from './server-certificates.ts';

/** Where PEM files are. */
export interface TlsFiles {
  readonly key: string;
  readonly certificate: string;
  readonly clientAuthority: string | null;
  readonly authority?: string;
}

/** @throws when a file can't be read, or key and certificate don't belong together */
export async function readTlsFiles(files: TlsFiles): Promise<GatewayTls> {
  const { key, certificate, clientAuthority } = files;
  const read = {
    key: await readTextFile(key),
    certificate: await readTextFile(certificate),
    clientAuthority: clientAuthority === null ? null : await readTextFile(clientAuthority),
    ...(files.authority !== undefined && { authority: await readTextFile(files.authority) }),
  };
  checkPem(key, 'an unencrypted private key', () => createPrivateKey(read.key));
  checkPem(certificate, 'a certificate', () => new X509Certificate(read.certificate));
  const authority = read.clientAuthority;
  if (authority !== null) checkPem(clientAuthority, 'a certificate', () => new X509Certificate(authority));
  createSecureContext({
    key: read.key,
    cert: read.certificate,
    ...(read.clientAuthority && { ca: read.clientAuthority }),
  });
  return read;
}

/** OpenSSL's errors do not name the file, and it takes an empty one for "none". */
function checkPem(file: string | null, what: string, parse: () => unknown): void {
  try {
    parse();
  } catch (cause) {
    throw new Error(`${file} can't be read as ${what} in PEM format (${(cause as Error).message})`, { cause });
  }
}

const POLL_EVERY_MS = 10_000;

/**
 * Reloads the files every ten seconds, so that certificates rotate without a restart or a dropped stream. An unusable
 * pair, such as a new key with the old certificate, is logged and retried while the old pair stays in use.
 * @returns a function that stops watching
 */
export function watchTlsFiles(
  files: TlsFiles,
  first: GatewayTls,
  parts: { readonly changed: (tls: GatewayTls) => void; readonly log: Logger; readonly everyMs?: number },
): () => void {
  let current = first;
  let complained = '';
  const look = async () => {
    try {
      const found = await readTlsFiles(files);
      complained = '';
      if (JSON.stringify(found) === JSON.stringify(current)) return;
      current = found;
      parts.changed(found);
      const { subject, validTo } = new X509Certificate(found.certificate);
      parts.log.info({ subject, valid_to: validTo }, 'reloaded the TLS certificate for new agent connections');
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message !== complained) parts.log.error({ err: error }, "the gateway's new key or certificate can't be used");
      complained = message;
    }
  };
  const timer = setInterval(() => void look(), parts.everyMs ?? POLL_EVERY_MS);
  timer.unref();
  return () => clearInterval(timer);
}
