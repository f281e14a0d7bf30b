import { once } from 'node:events';
import {
  connect,
  createSecureServer,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';

export interface SeenCall {
  readonly headers: IncomingHttpHeaders;
  /** The common name in the client's certificate. */
  readonly client: unknown;
}

export interface GrpcTlsProxy {
  readonly address: string;
  readonly calls: readonly SeenCall[];
  close(): void;
}

/** Terminates TLS on loopback in front of a plain gRPC server, requires a client certificate and records each call. */
export async function startGrpcTlsProxy(target: string, tls: TlsOptions): Promise<GrpcTlsProxy> {
  const ignore = (): void => undefined;
  const calls: SeenCall[] = [];
  const upstream = connect(`http://${target}`).on('error', ignore);
  const sessions: Http2Session[] = [upstream];
  const server = createSecureServer({ ...tls, requestCert: true, rejectUnauthorized: true });
  server.on('session', (session) => sessions.push(session));
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    calls.push({ headers, client: (stream.session?.socket as TLSSocket | undefined)?.getPeerCertificate().subject.CN });
    const request = upstream.request({ ...headers, ':scheme': 'http' });
    let trailers = {};
    request.on('trailers', (received) => {
      trailers = received;
    });
    request.on('response', (response) => {
      if (stream.destroyed) return;
      // An error comes as headers alone.
      if ('grpc-status' in response) return stream.respond(response, { endStream: true });
      stream.respond(response, { waitForTrailers: true });
      request.pipe(stream);
    });
    request.on('error', () => stream.destroy());
    stream.on('wantTrailers', () => stream.sendTrailers(trailers));
    stream.on('close', () => request.destroy());
    stream.on('error', ignore).pipe(request);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    calls,
    close: () => {
      server.close();
      for (const session of sessions) session.destroy();
    },
  };
}
