import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { countOpenPgpKeys, dearmor, readOpenPgpKeys, readPackets } from './openpgp-packets.ts';

/** A packet with each header that RFC 9580 allows for its length. */
function encodings(tag: number, body: Buffer): Buffer[] {
  const { length } = body;
  const four = [0, length >> 16, (length >> 8) & 255, length & 255];
  const headers = [
    [0xc0 | tag, 255, ...four],
    [0x82 | (tag << 2), ...four],
    [0x81 | (tag << 2), ...four.slice(2)],
    ...(length < 256 ? [[0x80 | (tag << 2), length]] : []),
    length < 192 ? [0xc0 | tag, length] : [0xc0 | tag, ((length - 192) >> 8) + 192, (length - 192) & 255],
  ];
  return headers.map((header) => Buffer.concat([Buffer.from(header), body]));
}
const packet = (tag: number, body: string) => encodings(tag, Buffer.from(body))[0];
const armored = (data: Buffer, kind = 'PUBLIC KEY BLOCK') =>
  `-----BEGIN PGP ${kind}-----\nComment: https://a.test\n\n${data.toString('base64').replace(/.{64}/g, '$&\n')}\n=AAAA\n-----END PGP ${kind}-----\n`;

it('finds the same packets under every header and armor, and none in a truncated file', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 15 }), fc.nat(1500), (tag, length) => {
      const body = Buffer.alloc(length, length);
      const packets = encodings(tag, body);
      const data = dearmor(packets.map((one) => armored(one, 'SIGNATURE')).join('text between\r\n'), 'SIGNATURE');
      const read = readPackets(data)?.map((one) => one.tag === tag && body.equals(one.body));
      expect(read).toEqual(packets.map(() => true));
      for (const one of packets) expect(readPackets(one.subarray(0, -1))).toBeNull();
    }),
    { seed: 1, numRuns: 50 },
  );
});

it('counts each key once, and no subkeys', () => {
  const [ann, bob] = [Buffer.concat([packet(6, 'ann'), packet(14, 'subkey')]), packet(6, 'bob')];
  expect(countOpenPgpKeys([armored(Buffer.concat([ann, bob])), armored(ann), 'RWminisign'])).toBe(2);
});

it.each([
  [armored(packet(5, 'secret'), 'PRIVATE KEY BLOCK'), 'a private key'],
  [armored(packet(5, 'secret')), 'a private key'],
  [armored(packet(2, 'revocation')), 'revocation certificate'],
  [armored(packet(6, 'key')).slice(0, -40), 'not a complete'],
  [armored(packet(6, 'key')).replace('\n\n', '\n\n!'), 'not a complete'],
])('says what is wrong with key %#', (text, problem) => {
  expect(readOpenPgpKeys(text)).toEqual({ problem: expect.stringContaining(problem) });
});
