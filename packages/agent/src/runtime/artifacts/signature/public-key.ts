import { createPublicKey, type KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeText, isUtf16 } from '@hoodcloud/contracts/common/decode-text';
import { type MinisignKey, minisignKey } from '@hoodcloud/contracts/signature/minisign';
import { isOpenPgpText, type KeyPackets, readOpenPgpKeys } from '@hoodcloud/domain/release/openpgp/openpgp-packets';
import { RuntimeError } from '../../contract/runtime-adapter.ts';

/** A trusted signing key. */
export type SigningKey =
  | ({ readonly kind: 'minisign' } & MinisignKey)
  | { readonly kind: 'cosign'; readonly key: KeyObject }
  | { readonly kind: 'openpgp'; readonly keys: readonly KeyPackets[] };

/**
 * Reads a minisign key (base64, or a whole `.pub` file), the PEM key of `cosign generate-key-pair`, or armored
 * OpenPGP keys.
 * @throws RuntimeError `bad_public_key`
 */
export function readPublicKey(text: string): SigningKey {
  if (isOpenPgpText(text)) return readOpenPgp(text, 'an OpenPGP key');
  if (text.includes('-----BEGIN PUBLIC KEY-----')) return { kind: 'cosign', key: readPem(text) };
  const minisign = minisignKey(text);
  if (minisign !== null) return { kind: 'minisign', ...minisign };
  throw badKey(text, 'it is neither a minisign key (RW…) nor a PEM public key, nor an armored OpenPGP key');
}

/**
 * Reads an entry of `signed_by`: a key, or the absolute path of a key file. Keys from the control plane are never taken
 * as paths.
 * @throws RuntimeError `bad_public_key`
 */
export function readHostKey(entry: string): SigningKey {
  if (!entry.startsWith('/')) return readPublicKey(entry);
  const name = `the key file ${entry}`;
  let content: Buffer;
  try {
    content = readFileSync(entry);
  } catch (error) {
    throw unusable(name, (error as Error).message);
  }
  const text = decodeText(content).trim();
  if (isOpenPgpText(text)) return readOpenPgp(text, name);
  // The first byte of an OpenPGP packet has its top bit set. So has that of a byte order mark.
  if ((content[0] ?? 0) >= 0x80 && content[0] !== 0xef && !isUtf16(content)) return readOpenPgp(content, name);
  try {
    return readPublicKey(text);
  } catch {
    // The original message quotes the text, and a file named by mistake may hold a secret.
    throw unusable(name, 'it is not a minisign, OpenPGP or supported PEM public key');
  }
}

function readOpenPgp(source: string | Uint8Array, name: string): SigningKey {
  const read = readOpenPgpKeys(source);
  if ('problem' in read) throw unusable(name, read.problem);
  return { kind: 'openpgp', keys: read.keys };
}

function readPem(text: string): KeyObject {
  let key: KeyObject;
  try {
    key = createPublicKey(text);
  } catch (error) {
    throw badKey(text, error instanceof Error ? error.message : String(error));
  }
  const { namedCurve, modulusLength = 0 } = key.asymmetricKeyDetails ?? {};
  if (namedCurve === 'prime256v1' || (key.asymmetricKeyType === 'rsa' && modulusLength >= 2048)) return key;
  throw badKey(text, 'only ECDSA on P-256, which cosign generates, and RSA of 2048 bits or more are supported');
}

function badKey(text: string, why: string): RuntimeError {
  return unusable(`the public key "${text.trim().slice(0, 60)}…"`, why);
}

function unusable(name: string, why: string): RuntimeError {
  return new RuntimeError('bad_public_key', `${name} can't be used: ${why}`);
}
