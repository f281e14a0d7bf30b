import { createHash } from 'node:crypto';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { dearmor, type KeyPackets, PACKET_TAGS, readPackets } from '@hoodcloud/domain/release/openpgp/openpgp-packets';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { type Verdict, verifyWithGpgv, withScratchDirectory } from './gpgv.ts';
import type { SigningKey } from './public-key.ts';

/** Each signature costs one pass over the file. Bitcoin Core's lists have about twenty. */
const MAX_SIGNATURES = 100;
const UNKNOWN_KEYS_SHOWN = 5;

/**
 * The different OpenPGP keys among the trusted keys, each with all its packets.
 * @throws RuntimeError `bad_public_key` for two versions of one key: gpgv would use the first, and miss a revocation in
 * the second
 */
export function openPgpKeys(trusted: readonly SigningKey[]): Buffer[] {
  const keys = new Map<string, Buffer>();
  for (const packets of trusted.flatMap((key) => (key.kind === 'openpgp' ? key.keys : []))) {
    const [fingerprint, bytes] = [fingerprintOf(packets), Buffer.concat(packets.map((packet) => packet.bytes))];
    if (keys.get(fingerprint)?.equals(bytes) === false) {
      const message = `the OpenPGP key ${fingerprint} is listed twice, in different versions: keep only the newer one`;
      throw new RuntimeError('bad_public_key', message);
    }
    keys.set(fingerprint, bytes);
  }
  return [...keys.values()];
}

/** As defined for version 4 keys. It identifies a key; who signed is gpgv's answer. */
export function fingerprintOf([{ body }]: KeyPackets): string {
  const header = Uint8Array.of(0x99, body.length >> 8, body.length);
  return createHash('sha1').update(header).update(body).digest('hex').toUpperCase();
}

/**
 * Checks detached signatures, armored or binary, until `threshold` different keys have signed. They are checked one at
 * a time, because gpgv stops at the first bad one and skips those of another type than the first.
 * @returns the reason that they are not enough; null if they are
 */
export async function whyNotOpenPgpSigned(
  path: string,
  content: Buffer,
  { keys, threshold }: { readonly keys: readonly SigningKey[]; readonly threshold: number },
  signal: AbortSignal,
): Promise<string | null> {
  const signatures = signaturesIn(content);
  if (signatures.length === 0) return 'its signature is neither a detached OpenPGP signature nor a clear-signed list';
  if (signatures.length > MAX_SIGNATURES) return `its signature file has more than ${MAX_SIGNATURES} signatures`;
  const keyring = Buffer.concat(openPgpKeys(keys));
  return withScratchDirectory(async (scratch) => {
    const verdicts: Verdict[] = [];
    for (const signature of signatures) {
      verdicts.push(await verifyWithGpgv({ path, signature, keyring }, scratch, signal));
      if (signersOf(verdicts).length >= threshold) return null;
    }
    return shortfall(verdicts, threshold);
  });
}

function signaturesIn(content: Buffer): Uint8Array[] {
  const packets = readPackets(dearmor(decodeText(content), 'SIGNATURE') ?? content) ?? [];
  const signatures = packets.filter(({ tag }) => tag !== PACKET_TAGS.marker);
  return signatures.every(({ tag }) => tag === PACKET_TAGS.signature) ? signatures.map(({ bytes }) => bytes) : [];
}

function signersOf(verdicts: readonly Verdict[]): string[] {
  return [...new Set(verdicts.flatMap((verdict) => (verdict.kind === 'valid' ? [verdict.signer] : [])))];
}

function shortfall(verdicts: readonly Verdict[], threshold: number): string {
  const signers = signersOf(verdicts);
  const unknown = [...new Set(verdicts.flatMap((verdict) => (verdict.kind === 'unknown_key' ? [verdict.key] : [])))];
  const more = unknown.length > UNKNOWN_KEYS_SHOWN ? ` and ${unknown.length - UNKNOWN_KEYS_SHOWN} more` : '';
  const parts = [
    threshold === 1
      ? 'it has no valid signature by a trusted key'
      : `${threshold} trusted keys must sign, but ${signers.length} did${signers.length > 0 ? ` (${signers.join(', ')})` : ''}`,
    ...verdicts.flatMap((verdict) => (verdict.kind === 'refused' ? [verdict.why] : [])),
    ...(unknown.length > 0
      ? [`signed by untrusted keys: ${unknown.slice(0, UNKNOWN_KEYS_SHOWN).join(', ')}${more}`]
      : []),
  ];
  return [...new Set(parts)].join('; ');
}
