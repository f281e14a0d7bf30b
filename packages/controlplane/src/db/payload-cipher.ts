import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';

/** Encrypts what may hold secrets at rest: command payloads with their rendered configs, and notification channels. */
export interface PayloadCipher {
  seal(plain: Buffer): Buffer;
  /**
   * Decrypts with any configured key. Unencrypted payloads are returned unchanged.
   * @throws UnknownPayloadKeyError
   */
  open(stored: Buffer): Buffer;
  /** Whether it is stored as `seal` would store it now, so that it needs none of the older keys. */
  isCurrent(stored: Buffer): boolean;
}

/** A stored payload was encrypted with a key that this process does not have. */
export class UnknownPayloadKeyError extends Error {
  readonly code = 'unknown_payload_key';

  constructor() {
    super('A stored payload was encrypted with a key that is not in HOODCLOUD_PAYLOAD_KEYS. Add that key.');
  }
}

/** No payload begins with it by chance: a protobuf message never begins with a zero byte. */
const MAGIC = Buffer.from([0, 0x68, 0x63, 1]);
const KEY_ID_BYTES = 4;
const IV_BYTES = 12;
const TAG_BYTES = 16;
const HEADER_BYTES = MAGIC.length + KEY_ID_BYTES + IV_BYTES + TAG_BYTES;

/**
 * Encrypts with AES-256-GCM and the first key. The other keys still decrypt, so keys can rotate without downtime.
 * @param keys 32 bytes each; if empty, payloads are stored unencrypted
 */
export function payloadCipher(keys: readonly Buffer[]): PayloadCipher {
  const [first] = keys;
  const byId = new Map(keys.map((key) => [keyId(key).toString('hex'), key]));
  return {
    seal: (plain) => (first ? seal(first, plain) : plain),
    isCurrent: (stored) => keyIdIn(stored) === (first ? keyId(first).toString('hex') : null),
    open: (stored) => {
      const id = keyIdIn(stored);
      if (id === null) return stored;
      const key = byId.get(id);
      if (!key) throw new UnknownPayloadKeyError();
      return unseal(key, stored);
    },
  };
}

/** Stores payloads as they are. */
export const PLAIN_PAYLOADS: PayloadCipher = payloadCipher([]);

function keyId(key: Buffer): Buffer {
  return createHash('sha256').update(key).digest().subarray(0, KEY_ID_BYTES);
}

/** Null for an unencrypted payload. */
function keyIdIn(stored: Buffer): string | null {
  if (!stored.subarray(0, MAGIC.length).equals(MAGIC)) return null;
  return stored.subarray(MAGIC.length, MAGIC.length + KEY_ID_BYTES).toString('hex');
}

function seal(key: Buffer, plain: Buffer): Buffer {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, iv);
  const sealed = Buffer.concat([cipher.update(plain), cipher.final()]);
  return Buffer.concat([MAGIC, keyId(key), iv, cipher.getAuthTag(), sealed]);
}

function unseal(key: Buffer, stored: Buffer): Buffer {
  const ivAt = MAGIC.length + KEY_ID_BYTES;
  const decipher = createDecipheriv('aes-256-gcm', key, stored.subarray(ivAt, ivAt + IV_BYTES));
  decipher.setAuthTag(stored.subarray(ivAt + IV_BYTES, HEADER_BYTES));
  return Buffer.concat([decipher.update(stored.subarray(HEADER_BYTES)), decipher.final()]);
}
