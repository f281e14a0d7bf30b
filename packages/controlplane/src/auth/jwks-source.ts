import { readTextFile } from '@hoodcloud/contracts/common/read-input-file';
import { proxiedFetch } from '@hoodcloud/contracts/network/proxied-fetch';
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';
import { z } from 'zod';

/** Cached keys are refreshed after this time. */
const FRESH_MS = 10 * 60_000;
/** How long cached keys are used while the issuer is unreachable. Limits how long a withdrawn key is accepted. */
const USABLE_MS = 60 * 60_000;
/** An unknown `kid` triggers a refresh, but at most this often, because anyone can send such a token. */
const UNKNOWN_KEY_EVERY_MS = 30_000;
const TIMEOUT_MS = 5_000;
const MOST_BYTES = 256 * 1024;

const jwksSchema = z.object({
  keys: z
    .array(z.looseObject({ kty: z.string() }))
    .min(1)
    .max(100),
});

/** The issuer's keys could not be fetched. The token itself may be valid. */
export class KeysUnavailableError extends Error {
  constructor(location: string, cause: unknown) {
    super(`the keys of the JWT issuer can't be read from ${location}`, { cause });
    this.name = 'KeysUnavailableError';
  }
}

export interface JwksSourceParts {
  /** An HTTPS URL or a file. Both are reloaded, so keys can rotate without a restart. */
  readonly location: string;
  readonly now?: () => number;
  readonly fetch?: typeof fetch;
}

/** The public keys of a JWT issuer. They are loaded on first use and refreshed when stale or when a key is unknown. */
export class JwksSource {
  readonly #location: string;
  readonly #now: () => number;
  readonly #fetch: typeof fetch;
  #keys: ReturnType<typeof createLocalJWKSet> | null = null;
  #readAt = Number.NEGATIVE_INFINITY;
  #triedAt = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> | null = null;

  constructor({ location, now = Date.now, fetch: fetchWith = proxiedFetch() }: JwksSourceParts) {
    this.#location = location;
    this.#now = now;
    this.#fetch = fetchWith;
  }

  /**
   * Resolves the key that a token's header names, for jose's `jwtVerify`.
   * @throws KeysUnavailableError when the keys cannot be fetched, or jose's JWKSNoMatchingKey for an unknown key
   */
  readonly key: JWTVerifyGetKey = async (header, token) => {
    const keys = await this.#current();
    try {
      return await keys(header, token);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
      if (this.#now() - this.#triedAt < UNKNOWN_KEY_EVERY_MS) throw error;
      await this.#read();
      return (this.#keys ?? keys)(header, token);
    }
  };

  async #current(): Promise<ReturnType<typeof createLocalJWKSet>> {
    const age = this.#now() - this.#readAt;
    const mayTry = this.#keys === null || this.#now() - this.#triedAt >= UNKNOWN_KEY_EVERY_MS;
    if (age >= FRESH_MS && mayTry) {
      await this.#read().catch((error: unknown) => {
        if (this.#keys === null || age >= USABLE_MS) throw error; // otherwise keep using the cached keys
      });
    }
    if (this.#keys === null || this.#now() - this.#readAt >= USABLE_MS) {
      throw new KeysUnavailableError(this.#location, null);
    }
    return this.#keys;
  }

  /** Concurrent requests share one fetch. */
  #read(): Promise<void> {
    this.#reading ??= this.#readOnce().finally(() => {
      this.#reading = null;
    });
    return this.#reading;
  }

  async #readOnce(): Promise<void> {
    this.#triedAt = this.#now();
    try {
      const found = jwksSchema.parse(JSON.parse(await this.#text()));
      this.#keys = createLocalJWKSet(found as JSONWebKeySet);
      this.#readAt = this.#now();
    } catch (cause) {
      throw new KeysUnavailableError(this.#location, cause);
    }
  }

  async #text(): Promise<string> {
    if (!/^https?:/.test(this.#location)) return readTextFile(this.#location);
    const response = await this.#fetch(this.#location, {
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
      headers: { accept: 'application/json' },
    });
    if (!response.ok) throw new Error(`the server returned HTTP ${response.status}`);
    const text = await response.text();
    if (text.length > MOST_BYTES) throw new Error(`the response is larger than ${MOST_BYTES} bytes`);
    return text;
  }
}
