import type { IncomingMessage } from 'node:http';

/** The connection is closed if a rejected body is larger than this. */
const MOST_BYTES = 64 * 1024 * 1024;
const MOST_MS = 10_000;

/**
 * Reads and discards the rest of a rejected body. Closing the connection immediately would fail the client's write
 * (EPIPE) before it reads the error response.
 * @returns whether the body ended within 64 MB and 10 s; if not, the connection must be closed
 */
export function drainRefusedBody(request: IncomingMessage): Promise<boolean> {
  if (request.readableEnded) return Promise.resolve(true);
  return new Promise((resolve) => {
    let received = 0;
    const done = (whole: boolean) => () => {
      clearTimeout(late);
      request.off('data', count).off('end', ended).off('close', cut).pause();
      resolve(whole);
    };
    const count = (chunk: Buffer) => {
      received += chunk.length;
      if (received > MOST_BYTES) cut();
    };
    const ended = done(true);
    const cut = done(false);
    const late = setTimeout(cut, MOST_MS);
    request.on('data', count).on('end', ended).on('close', cut).resume();
  });
}
