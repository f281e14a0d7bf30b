/**
 * The outer layers of OpenPGP data (RFC 9580): ASCII armor and packet boundaries. That is enough to count keys and to
 * separate signatures. All cryptography is left to gpgv.
 */

export const PACKET_TAGS = { signature: 2, secretKey: 5, publicKey: 6, secretSubkey: 7, marker: 10 } as const;

export interface Packet {
  readonly tag: number;
  /** The whole packet, with its header. */
  readonly bytes: Uint8Array;
  readonly body: Uint8Array;
}

/** The packets of one key: the primary key, then its user IDs, subkeys and their signatures. */
export type KeyPackets = readonly [Packet, ...Packet[]];

/** Whether a text is meant as an OpenPGP key, valid or not. */
export function isOpenPgpText(text: string): boolean {
  return text.includes('-----BEGIN PGP ');
}

/** The content of every armored block of one kind, in order; null if there is none, or if one is damaged. */
export function dearmor(text: string, kind: 'PUBLIC KEY BLOCK' | 'SIGNATURE'): Uint8Array | null {
  const blocks = text.split(`-----BEGIN PGP ${kind}-----`).slice(1).map(decodeBlock);
  if (blocks.length === 0 || blocks.includes(null)) return null;
  return Uint8Array.from(blocks.join(''), (character) => character.charCodeAt(0));
}

function decodeBlock(block: string): string | null {
  const end = block.indexOf('-----END PGP ');
  if (end < 0) return null;
  const lines = block
    .slice(0, end)
    .split('\n')
    .map((line) => line.trim());
  // Headers contain a colon. The optional checksum is "=" and four characters.
  const encoded = lines.filter((line) => !line.includes(':') && !/^=[\w+/]{4}$/.test(line)).join('');
  try {
    return atob(encoded);
  } catch {
    return null; // not base64
  }
}

/** Splits binary OpenPGP data into packets; null if it is anything else, or truncated. */
export function readPackets(data: Uint8Array): Packet[] | null {
  const packets: Packet[] = [];
  for (let at = 0; at < data.length;) {
    const header = readHeader(data.subarray(at, at + 6));
    if (header === null) return null;
    const end = at + header.size + header.length;
    if (end > data.length) return null;
    packets.push({ tag: header.tag, bytes: data.subarray(at, end), body: data.subarray(at + header.size, end) });
    at = end;
  }
  return packets;
}

/** Null also for partial and indeterminate lengths, which keys and signatures never have. */
function readHeader(bytes: Uint8Array): { tag: number; size: number; length: number } | null {
  const [first = 0, second = 0, third = 0] = bytes;
  const number = (from: number, to: number): number => bytes.subarray(from, to).reduce((n, byte) => n * 256 + byte, 0);
  if (first < 0x80) return null;
  if (first < 0xc0) {
    const size = [2, 3, 5][first & 3];
    return size === undefined ? null : { tag: (first >> 2) & 0x0f, size, length: number(1, size) };
  }
  const tag = first & 0x3f;
  if (second < 192) return { tag, size: 2, length: second };
  if (second < 224) return { tag, size: 3, length: (second - 192) * 256 + third + 192 };
  return second === 255 ? { tag, size: 6, length: number(2, 6) } : null;
}

/** The public keys in an armored text or a binary keyring, or the reason why it cannot be used. */
export function readOpenPgpKeys(source: string | Uint8Array): { keys: KeyPackets[] } | { problem: string } {
  const exportAgain = 'export the public key with gpg --export --armor FINGERPRINT';
  const isPrivate = { problem: `it is a private key: ${exportAgain}` };
  if (typeof source === 'string' && source.includes('PGP PRIVATE KEY BLOCK')) return isPrivate;
  const data = typeof source === 'string' ? dearmor(source, 'PUBLIC KEY BLOCK') : source;
  const packets = data === null ? null : readPackets(data);
  if (packets === null) return { problem: `it is not a complete OpenPGP public key: ${exportAgain}` };
  if (packets.some(({ tag }) => tag === PACKET_TAGS.secretKey || tag === PACKET_TAGS.secretSubkey)) return isPrivate;
  const keys: [Packet, ...Packet[]][] = [];
  for (const packet of packets) {
    if (packet.tag === PACKET_TAGS.publicKey) keys.push([packet]);
    else keys.at(-1)?.push(packet);
  }
  if (packets[0]?.tag === PACKET_TAGS.publicKey) return { keys };
  return { problem: `it does not start with a key. If it is a revocation certificate, import it, then ${exportAgain}` };
}

/** How many different OpenPGP keys these texts contain. Other kinds of key count as none. */
export function countOpenPgpKeys(texts: readonly string[]): number {
  const keys = texts.filter(isOpenPgpText).flatMap((text) => {
    const read = readOpenPgpKeys(text);
    return 'keys' in read ? read.keys : [];
  });
  return new Set(keys.map(([primary]) => primary.body.join())).size;
}
