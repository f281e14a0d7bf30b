import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export type Direction = 'to the server' | 'to the client';

export interface SilentProxy {
  /** The given URL, through the proxy. */
  readonly url: string;
  /** Drops all bytes in these directions, and tells neither side when the other closes. */
  cut(directions: readonly Direction[]): void;
  /** Lets new connections through. Those that were cut stay cut, as after a failover. */
  heal(): void;
  close(): void;
}

/** A TCP proxy on loopback that can fail the way a network does, without a reset. */
export async function startSilentProxy(target: string): Promise<SilentProxy> {
  const { hostname, port } = new URL(target);
  const sockets = new Set<Socket>();
  let current = new Set<Direction>();
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const cuts = current;
    const upstream = connect({ host: hostname, port: Number(port), allowHalfOpen: true, noDelay: true });
    const forward = (from: Socket, to: Socket, direction: Direction): void => {
      sockets.add(from);
      from.on('data', (bytes) => cuts.has(direction) || to.write(bytes));
      for (const event of ['end', 'error']) from.on(event, () => cuts.size > 0 || to.end());
    };
    forward(client, upstream, 'to the server');
    forward(upstream, client, 'to the client');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(target);
  url.port = String((server.address() as AddressInfo).port);
  return {
    url: url.href,
    cut: (directions) => {
      for (const direction of directions) current.add(direction);
    },
    heal: () => {
      current = new Set();
    },
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
