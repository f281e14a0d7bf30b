import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

/** The metrics pages of tiny nodes, with heights that a test can move forward instead of waiting for the blocks. */
export class HeightExporter {
  readonly #genesisMs = Date.now();
  readonly #skipped = new Map<string, number>();
  readonly #halted = new Map<string, number>();
  readonly #server = createServer((request, response) => {
    const dataDir = decodeURIComponent((request.url ?? '').slice(1));
    // The height goes by the time of a node's last block, so that all nodes follow one chain whenever they started.
    stat(join(dataDir, 'height')).then(
      ({ mtimeMs }) =>
        response.end(
          `tiny_height ${this.#halted.get(dataDir) ?? Math.ceil((mtimeMs - this.#genesisMs) / 1000) + (this.#skipped.get(dataDir) ?? 0)}\n`,
        ),
      (error: Error) => response.writeHead(503).end(error.message),
    );
  });

  async listen(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  urlOf(dataDir: string): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/${encodeURIComponent(dataDir)}`;
  }

  skipBlocks(dataDir: string, blocks: number): void {
    this.#skipped.set(dataDir, blocks);
    this.#halted.delete(dataDir);
  }

  /** The node reports this height until blocks are skipped. */
  haltAt(dataDir: string, height: number): void {
    this.#halted.set(dataDir, height);
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}
