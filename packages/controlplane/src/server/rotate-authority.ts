import { createHash, X509Certificate } from 'node:crypto';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openPool } from '../db/database.ts';
import { DataDirectoryError, type LocalState } from '../embedded/data-directory.ts';
import { certificateFiles, ensureCertificate } from './certificate-authority.ts';
import { ADVERTISED_NAMES, advertisedNames } from './gateway-identity.ts';
import { machineNames } from './host-names.ts';
import type { ServerConfig } from './server-config.ts';

const RELOAD_MS = 120_000;

/**
 * Replaces the CA and the gateway's key, even damaged ones. The old CA does not sign the new one, since the usual
 * reason is that its key has leaked.
 * @returns the directory with the earlier files
 * @throws DataDirectoryError when the server does not use a CA of its own
 */
export async function rotateAuthority({ dataDir, settings }: ServerConfig): Promise<string> {
  if (settings.HOODCLOUD_GATEWAY_TLS_KEY !== undefined) {
    throw new DataDirectoryError(
      'The settings name your own certificate. Replace its files, then run the line from `hoodctl join-command` on each host.',
    );
  }
  const folder = join(dataDir, 'tls');
  if (!existsSync(folder)) {
    throw new DataDirectoryError(`${dataDir} has no CA. If the server uses another directory, add --data-dir.`);
  }
  const next = mkdtempSync(join(dataDir, '.tls-'));
  const names = advertisedNames(dataDir);
  if (names.length > 0) copyFileSync(join(folder, ADVERTISED_NAMES), join(next, ADVERTISED_NAMES));
  await ensureCertificate(next, [...names, ...machineNames()]);
  const replaced = join(dataDir, `replaced-tls-${new Date().toISOString().replaceAll(':', '')}`);
  renameSync(folder, replaced);
  renameSync(next, folder);
  return replaced;
}

/** Waits until the running gateway has loaded the CA. Until then, join lines pin the earlier one. */
export async function untilAuthorityServed(dataDir: string, { database_url }: LocalState): Promise<void> {
  const pem = new X509Certificate(readFileSync(certificateFiles(join(dataDir, 'tls')).authority)).toString();
  const fingerprint = createHash('sha256').update(pem).digest('hex');
  const pool = openPool(database_url, { max: 1, onIdleError: () => undefined }); // the next query reports it
  try {
    for (const deadline = Date.now() + RELOAD_MS; Date.now() < deadline; await sleep(500)) {
      const found = await pool.query('select from enrollment_endpoint where ca_fingerprint = $1', [fingerprint]);
      if (found.rowCount) return;
    }
  } finally {
    await pool.end();
  }
  throw new DataDirectoryError(
    'The server has not loaded the new CA. Restart it, then run the line from `hoodctl join-command` on each host.',
  );
}
