import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

/** The last API that reports a container's chosen MAC address, as `Config.MacAddress`. */
const NEWEST_API = '1.51';

/** Compares dotted versions by their numbers, so that 5.10 is after 5.9. */
export function isAtLeast(version: string, wanted: string): boolean {
  const has = version.split('.').map((part) => Number.parseInt(part, 10));
  const differences = wanted.split('.').map((part, index) => (has[index] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0;
}

/** Chooses the API version for each call, because Docker can be upgraded while the agent runs. */
export class ApiVersion {
  readonly #socketPath: string;
  /** The oldest API that an engine accepts, by its newest. Asking is slow: Docker runs its helper binaries to answer. */
  readonly #oldest = new Map<string, string>();

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /**
   * @returns a path prefix such as `v1.51`; undefined if the engine's default API will do
   * @throws the socket's error
   */
  async negotiate(signal: AbortSignal): Promise<string | undefined> {
    const newest = (await this.#get('/_ping', signal)).headers['api-version'];
    if (typeof newest !== 'string' || isAtLeast(NEWEST_API, newest)) return undefined;
    const oldest = this.#oldest.get(newest) ?? JSON.parse((await this.#get('/version', signal)).body).MinAPIVersion;
    if (typeof oldest !== 'string') return `v${NEWEST_API}`;
    this.#oldest.set(newest, oldest);
    return `v${isAtLeast(NEWEST_API, oldest) ? NEWEST_API : oldest}`;
  }

  async #get(path: string, signal: AbortSignal): Promise<{ headers: IncomingMessage['headers']; body: string }> {
    const request = get({ socketPath: this.#socketPath, path, signal });
    request.on('error', () => undefined); // Once the response has begun, reading it reports the error.
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return { headers: response.headers, body: await text(response) };
  }
}
