import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import type { Duplex } from 'node:stream';

/**
 * An HTTP proxy on loopback. Whatever host a client names, it connects to that port on 127.0.0.1, so tests can use
 * names that only the proxy can reach.
 */
export class ForwardProxy {
  /** `CONNECT host:port` or `GET url`, with the Proxy-Authorization header. */
  readonly requests: { readonly line: string; readonly authorization: string | undefined }[] = [];
  /** How tunnels are answered: with this status, or never. */
  answer: number | 'never' = 200;
  readonly #server = createServer();
  readonly #tunnels = new Set<Duplex>();

  static async listen(): Promise<ForwardProxy> {
    const proxy = new ForwardProxy();
    proxy.#server.on('connect', (asked, client) => proxy.#tunnel(asked, client));
    proxy.#server.on('request', (asked, response) => {
      proxy.#record(asked);
      const { port, pathname, search } = new URL(asked.url ?? '');
      const options = { host: '127.0.0.1', port, path: pathname + search, method: asked.method, agent: false };
      const forwarded = request({ ...options, headers: asked.headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      );
      asked.pipe(forwarded.on('error', () => response.writeHead(502).end()));
    });
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    for (const socket of this.#tunnels) socket.destroy();
    this.#server.closeAllConnections();
    await new Promise((closed) => this.#server.close(closed));
  }

  #record({ method, url, headers }: IncomingMessage): void {
    this.requests.push({ line: `${method} ${url}`, authorization: headers['proxy-authorization'] });
  }

  #tunnel(asked: IncomingMessage, client: Duplex): void {
    this.#record(asked);
    this.#tunnels.add(client.on('error', () => client.destroy()));
    if (this.answer === 'never') return;
    if (this.answer !== 200) {
      client.end(`HTTP/1.1 ${this.answer} Refused\r\ncontent-length: 0\r\n\r\n`);
      return;
    }
    const server = connect(Number(asked.url?.split(':').at(-1)), '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(server).pipe(client);
    });
    this.#tunnels.add(server.on('error', () => client.destroy()));
  }
}
