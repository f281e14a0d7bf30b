import 'reflect-metadata'; // @peculiar/x509 needs it when it loads
import { createPrivateKey, createPublicKey, generateKeyPairSync, webcrypto, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';
import { DataDirectoryError, replaceFile } from '../embedded/data-directory.ts';

const DAY_MS = 86_400_000;
/** Hosts pin the CA, so replacing it means running the join line on every host again. */
const AUTHORITY_DAYS = 30 * 365;
const CERTIFICATE_DAYS = 90;
const RENEW_DAYS_BEFORE = 30;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

/** The paths of the PEM files in a TLS directory. */
export interface CertificateFiles {
  readonly authority: string;
  readonly authorityKey: string;
  readonly certificate: string;
  readonly key: string;
}

export function certificateFiles(folder: string): CertificateFiles {
  return {
    authority: join(folder, 'ca.crt'),
    authorityKey: join(folder, 'ca.key'),
    certificate: join(folder, 'server.crt'),
    key: join(folder, 'server.key'),
  };
}

/**
 * Creates the CA on first use, and issues a server certificate unless the current one covers all names and is good for
 * another 30 days. The server keeps its key, so a renewal replaces one file and readers never see a mismatched pair.
 * @param names host names and IP addresses
 * @returns whether a certificate was issued
 * @throws DataDirectoryError when the CA is damaged; it is never replaced silently
 */
export async function ensureCertificate(folder: string, names: readonly string[], now = new Date()): Promise<boolean> {
  const files = certificateFiles(folder);
  if (!existsSync(files.authority) && !existsSync(files.certificate)) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    await createAuthority(files, now);
  }
  const authority = readAuthority(files, folder);
  if (isCurrent(files, authority, names, now)) return false;
  if (!isKey(files.key)) writeNewKey(files.key);
  await issue(files, authority, [...new Set(names)], now);
  return true;
}

async function createAuthority(files: CertificateFiles, now: Date): Promise<void> {
  writeNewKey(files.authorityKey);
  const keys = await readKeys(files.authorityKey);
  const keyId = await x509.SubjectKeyIdentifierExtension.create(keys.publicKey);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=hoodcloud CA ${keyId.keyId.slice(0, 8)}`,
    ...validity(now, AUTHORITY_DAYS),
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      keyId,
    ],
  });
  replaceFile(files.authority, `${certificate.toString('pem')}\n`, 0o644);
}

function readAuthority(files: CertificateFiles, folder: string): X509Certificate {
  try {
    const authority = new X509Certificate(readFileSync(files.authority));
    if (authority.checkPrivateKey(createPrivateKey(readFileSync(files.authorityKey)))) return authority;
    throw new Error('ca.key is not the key of ca.crt');
  } catch (cause) {
    throw new DataDirectoryError(
      `The certificate authority in ${folder} cannot be used: ${(cause as Error).message}. Restore ca.crt and ca.key ` +
        'from a backup, or run `hoodcloud server rotate-ca`.',
      { cause },
    );
  }
}

function isCurrent(files: CertificateFiles, authority: X509Certificate, names: readonly string[], now: Date): boolean {
  try {
    const certificate = new X509Certificate(readFileSync(files.certificate));
    return (
      Date.parse(certificate.validFrom) <= now.getTime() &&
      Date.parse(certificate.validTo) - now.getTime() > RENEW_DAYS_BEFORE * DAY_MS &&
      names.every((name) => (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name))) &&
      certificate.verify(authority.publicKey) &&
      certificate.checkPrivateKey(createPrivateKey(readFileSync(files.key)))
    );
  } catch {
    return false; // missing or damaged, and cheap to replace
  }
}

async function issue(files: CertificateFiles, authority: X509Certificate, names: string[], now: Date): Promise<void> {
  const [issuer, { publicKey }] = await Promise.all([readKeys(files.authorityKey), readKeys(files.key)]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: 'CN=hoodcloud server',
    issuer: new x509.X509Certificate(authority.toString()).subjectName,
    ...validity(now, CERTIFICATE_DAYS),
    publicKey,
    signingKey: issuer.privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }))),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
  replaceFile(files.certificate, `${certificate.toString('pem')}\n`, 0o644);
}

/** Starts a day early, for hosts whose clock is behind. */
function validity(now: Date, days: number): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(now.getTime() - DAY_MS), notAfter: new Date(now.getTime() + days * DAY_MS) };
}

function writeNewKey(file: string): void {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: ALGORITHM.namedCurve });
  replaceFile(file, privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), 0o600);
}

function isKey(file: string): boolean {
  try {
    return createPrivateKey(readFileSync(file)).asymmetricKeyDetails?.namedCurve === 'prime256v1';
  } catch {
    return false; // missing or damaged
  }
}

async function readKeys(file: string): Promise<webcrypto.CryptoKeyPair> {
  const key = createPrivateKey(readFileSync(file));
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' });
  return {
    privateKey: await webcrypto.subtle.importKey('pkcs8', pkcs8, ALGORITHM, false, ['sign']),
    publicKey: await webcrypto.subtle.importKey('spki', spki, ALGORITHM, true, ['verify']),
  };
}
