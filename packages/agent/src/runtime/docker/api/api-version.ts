import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

/** The last API that reports a container's chosen MAC address, as `Config.MacAddress`. */
const NEWEST_API = '1.51';
/** How long one answer is used. A proxy may keep a connection open while the engine behind it is replaced. */
const ANSWER_KEPT_MS = 1_000;

/** Compares dotted versions by their numbers, so that 5.10 is after 5.9. */
export function isAtLeast(version: string, wanted: string): boolean {
  const has = version.split('.').map((part) => Number.parseInt(part, 10));
  const differences = wanted.split('.').map((part, index) => (has[index] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0;
}

/**
 * Chooses the API version of a call. Docker can be upgraded while the agent runs, so it is asked again as soon as the
 * connection that it answered on has closed. Asking before every call would double the requests during a downtime.
 */
export class ApiVersion {
  readonly #socketPath: string;
  /** The oldest API that an engine accepts, by its newest. Asking is slow: Docker runs its helper binaries to answer. */
  readonly #oldest = new Map<string, string>();
  #pinged: (Pick<IncomingMessage, 'headers' | 'socket'> & { readonly atMs: number }) | null = null;

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /**
   * @returns a path prefix such as `v1.51`; undefined if the engine's default API will do
   * @throws the socket's error
   */
  async negotiate(signal: AbortSignal): Promise<string | undefined> {
    const newest = (await this.#ping(signal))['api-version'];
    if (typeof newest !== 'string' || isAtLeast(NEWEST_API, newest)) return undefined;
    const oldest = this.#oldest.get(newest) ?? JSON.parse((await this.#get('/version', signal)).body).MinAPIVersion;
    if (typeof oldest !== 'string') return `v${NEWEST_API}`;
    this.#oldest.set(newest, oldest);
    return `v${isAtLeast(NEWEST_API, oldest) ? NEWEST_API : oldest}`;
  }

  async isDocker(signal: AbortSignal): Promise<boolean> {
    return String((await this.#ping(signal)).server).startsWith('Docker/');
  }

  async #ping(signal: AbortSignal): Promise<IncomingMessage['headers']> {
    const known = this.#pinged;
    if (known !== null && !known.socket.destroyed && performance.now() - known.atMs < ANSWER_KEPT_MS)
      return known.headers;
    const { headers, socket } = await this.#get('/_ping', signal);
    this.#pinged = { headers, socket, atMs: performance.now() };
    return headers;
  }

  async #get(
    path: string,
    signal: AbortSignal,
  ): Promise<Pick<IncomingMessage, 'headers' | 'socket'> & { body: string }> {
    const request = get({ socketPath: this.#socketPath, path, signal });
    request.on('error', () => undefined); // Once the response has begun, reading it reports the error.
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return { headers: response.headers, socket: response.socket, body: await text(response) };
  }
}
