import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Serves pages that a test computes at each request, for stand-in nodes that cannot listen themselves. */
export class PageServer {
  readonly #pages: (() => string)[] = [];
  readonly #server: Server = createServer((request, response) => {
    try {
      response.end(this.#pages[Number(request.url?.slice(1))]?.());
    } catch (error) {
      response.writeHead(503).end(String(error)); // the node has not written its files yet
    }
  });

  static async listen(address: string): Promise<PageServer> {
    const pages = new PageServer();
    await once(pages.#server.listen(0, address), 'listening');
    return pages;
  }

  /** @returns the page's URL */
  serve(page: () => string): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${port}/${this.#pages.push(page) - 1}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((closed) => this.#server.close(closed));
  }
}
