import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { connect } from 'node:tls';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { openingOf } from './first-bytes.ts';

/** The ClientHello of Node's own TLS client. */
async function clientHello(ALPNProtocols: string[]): Promise<Buffer> {
  const sent = new PassThrough();
  const socket = Duplex.from({ readable: new PassThrough(), writable: sent });
  const client = connect({ socket, ALPNProtocols, servername: 'h2' }).on('error', () => undefined);
  const [bytes] = await once(sent, 'data');
  client.destroy();
  return bytes;
}

it.each([
  [['h2'], 'grpc'],
  [['grpc-exp', 'h2'], 'grpc'],
  [['http/1.1', 'h2'], 'grpc'],
  [['http/1.1'], 'https'],
  [[], 'https'],
])('a client that offers %j is %s, once its whole record has arrived', async (protocols, opening) => {
  const hello = await clientHello(protocols);
  expect(openingOf(hello)).toBe(opening);
  for (let length = 0; length < hello.length; length += 1) expect(openingOf(hello.subarray(0, length))).toBeNull();
});

it('recognizes HTTP/2 without TLS', () => {
  expect(openingOf(Buffer.from('PRI * HTTP/2.0\r\n'))).toBe('plain');
});

it('routes any complete record, however damaged', async () => {
  const hello = await clientHello(['h2']);
  const damage = fc.array(fc.tuple(fc.integer({ min: 5, max: hello.length - 1 }), fc.nat(255)), { maxLength: 40 });
  await fc.assert(
    fc.property(damage, (changes) => {
      const bytes = Buffer.from(hello);
      for (const [at, value] of changes) bytes[at] = value;
      expect(['grpc', 'https']).toContain(openingOf(bytes));
    }),
    { seed: 1 },
  );
});
