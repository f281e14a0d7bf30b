import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { AgentSession } from './agent-session.ts';

it('ends when the gateway ends the call with a status, as a gRPC client does', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  server.on('stream', (stream) => {
    stream.on('error', () => undefined).resume();
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '14' })).end();
  });
  await once(server, 'listening');
  const gateway = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ended = new Promise<void>((onEnd) => {
    AgentSession.open({ gateway, tls: null, credential: 'c', onMessage: () => undefined, onEnd });
  });
  await expect(ended).resolves.toBeUndefined();
});
