import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export interface JsonRequest {
  readonly method: string;
  /** The path and query. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  /** The parsed body; null if it is empty. */
  readonly body: unknown;
}

/** A status and a body. A string is sent as it is, and anything else as JSON. Null never answers. */
export type JsonAnswer = readonly [status: number, body: unknown] | null;

/** An HTTP server whose answers a test computes. It records every request. */
export class JsonServer {
  readonly requests: JsonRequest[] = [];
  readonly #server: Server;

  private constructor(answer: (request: JsonRequest) => JsonAnswer) {
    this.#server = createServer(async (incoming, response) => {
      try {
        const { method = '', url = '', headers } = incoming;
        const request = { method, url, headers, body: JSON.parse((await text(incoming)) || 'null') };
        this.requests.push(request);
        const [status, body] = answer(request) ?? [];
        if (status !== undefined)
          response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body));
      } catch (error) {
        response.writeHead(500).end(JSON.stringify({ message: String(error) }));
      }
    });
  }

  static async listen(answer: (request: JsonRequest) => JsonAnswer, address = '127.0.0.1'): Promise<JsonServer> {
    const server = new JsonServer(answer);
    await once(server.#server.listen(0, address), 'listening');
    return server;
  }

  get url(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${port}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((closed) => this.#server.close(closed));
  }
}
