import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type CertificateFiles, certificateFiles, ensureCertificate } from './certificate-authority.ts';

const NAMES = ['rollout.example.org', '192.0.2.7', '2001:db8::7'];
let folder: string;
let files: CertificateFiles;

const read = (file: string) => new X509Certificate(readFileSync(file));
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000);

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hoodcloud-ca-'));
  files = certificateFiles(folder);
  await ensureCertificate(folder, NAMES);
});
afterEach(() => rmSync(folder, { recursive: true }));

it('issues a certificate for names and addresses, and keeps the keys private', () => {
  const certificate = read(files.certificate);
  expect(certificate.checkIssued(read(files.authority)) && certificate.verify(read(files.authority).publicKey)).toBe(
    true,
  );
  expect([certificate.checkHost(NAMES[0]), certificate.checkIP(NAMES[1]), certificate.checkIP(NAMES[2])]).toEqual(
    NAMES,
  );
  expect(certificate.ca).toBe(false);
  for (const key of [files.key, files.authorityKey]) expect(statSync(key).mode & 0o777).toBe(0o600);
});

it('renews 30 days before expiry, with the same CA and key', async () => {
  const kept = () => [files.authority, files.key].map((file) => readFileSync(file, 'utf8'));
  const before = kept();
  expect(await ensureCertificate(folder, NAMES, inDays(59))).toBe(false);
  expect(await ensureCertificate(folder, NAMES, inDays(61))).toBe(true);
  expect(Date.parse(read(files.certificate).validTo)).toBeGreaterThan(inDays(150).getTime());
  expect(kept()).toEqual(before);
});

it('issues again for a new name, after the clock was set back, and when a server file is damaged', async () => {
  expect(await ensureCertificate(folder, [...NAMES, '192.0.2.8'])).toBe(true);
  expect(await ensureCertificate(folder, NAMES, inDays(-3))).toBe(true);
  for (const file of [files.certificate, files.key]) {
    writeFileSync(file, '');
    expect([await ensureCertificate(folder, NAMES), await ensureCertificate(folder, NAMES)]).toEqual([true, false]);
  }
});

it.each(['authority', 'authorityKey'] as const)('does not replace a CA whose %s file is lost', async (name) => {
  rmSync(files[name]);
  await expect(ensureCertificate(folder, NAMES)).rejects.toThrow('Restore ca.crt and ca.key from a backup');
});
