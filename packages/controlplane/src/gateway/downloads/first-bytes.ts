import type { Socket } from 'node:net';

/** What a client's first bytes show: no TLS, TLS that may be gRPC, or TLS that cannot be, because it lacks HTTP/2. */
export type Opening = 'plain' | 'grpc' | 'https';

const HANDSHAKE_RECORD = 22;
const RECORD_HEADER = 5;
const ALPN_EXTENSION = 16;
const SILENCE_MS = 60_000;

/** Reads a connection's first TLS record and puts it back. A connection that fails or stays silent is closed. */
export function peekOpening(socket: Socket, found: (opening: Opening) => void): void {
  let bytes = Buffer.alloc(0);
  const close = (): void => void socket.destroy();
  const timer = setTimeout(close, SILENCE_MS);
  const take = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    const opening = openingOf(bytes);
    if (opening === null) return;
    clearTimeout(timer);
    socket.off('data', take).pause().unshift(bytes);
    found(opening);
  };
  socket.on('data', take).on('error', close);
  socket.once('close', () => clearTimeout(timer));
}

/** Null until enough bytes have arrived. This only routes the connection; the TLS library validates the handshake. */
export function openingOf(bytes: Buffer): Opening | null {
  if (bytes.length === 0) return null;
  if (bytes[0] !== HANDSHAKE_RECORD) return 'plain';
  if (bytes.length < RECORD_HEADER) return null;
  const end = RECORD_HEADER + bytes.readUInt16BE(3);
  if (bytes.length < end) return null;
  try {
    return offeredProtocols(bytes.subarray(RECORD_HEADER, end)).includes('h2') ? 'grpc' : 'https';
  } catch (error) {
    // The ClientHello is malformed or continues in another record.
    if (error instanceof RangeError) return 'grpc';
    throw error;
  }
}

/** The ALPN names of a ClientHello (RFC 8446, 4.1.2; RFC 7301, 3.1). @throws RangeError if it is cut short */
function offeredProtocols(hello: Buffer): string[] {
  let at = 4 + 2 + 32; // handshake header, version, random
  at += 1 + hello.readUInt8(at); // session ID
  at += 2 + hello.readUInt16BE(at); // cipher suites
  at += 1 + hello.readUInt8(at); // compression methods
  const end = at + 2 + hello.readUInt16BE(at);
  hello.readUInt8(end - 1);
  for (at += 2; at < end; at += 4 + hello.readUInt16BE(at + 2)) {
    if (hello.readUInt16BE(at) !== ALPN_EXTENSION) continue;
    const names: string[] = [];
    const last = at + 4 + hello.readUInt16BE(at + 2);
    for (let name = at + 6; name < last; name += 1 + hello.readUInt8(name)) {
      names.push(hello.toString('latin1', name + 1, name + 1 + hello.readUInt8(name)));
    }
    return names;
  }
  return [];
}
