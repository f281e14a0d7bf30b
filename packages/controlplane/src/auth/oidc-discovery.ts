import type { DashboardSignIn } from '@hoodcloud/contracts/http/dashboard-paths';
import { proxiedFetch } from '@hoodcloud/contracts/network/proxied-fetch';
import { z } from 'zod';

/** How long the provider's metadata is cached. */
const FRESH_MS = 10 * 60_000;
/** Minimum delay before retrying a provider that did not respond. */
const TRY_AGAIN_MS = 15_000;
const TIMEOUT_MS = 5_000;
const LOOPBACK = /^http:\/\/(127\.0\.0\.1|localhost|\[::1\])[:/]/;

const endpoint = z.url().refine((url) => url.startsWith('https://') || LOOPBACK.test(url), 'must be an https URL');
/** The fields of OpenID Connect Discovery 1.0, section 3, that the dashboard needs. */
const metadataSchema = z.object({
  issuer: z.string(),
  authorization_endpoint: endpoint,
  token_endpoint: endpoint,
  end_session_endpoint: endpoint.optional(),
});

export interface OidcSettings {
  readonly issuer: string;
  readonly clientId: string;
  readonly scopes: string;
  readonly resource: string | null;
  readonly audience?: string;
}

/**
 * Fetches the endpoints that the dashboard needs for OpenID Connect sign-in. Discovery runs on the server because the
 * page's Content-Security-Policy must name the token endpoint before the page loads.
 */
export class OidcDiscovery {
  readonly #settings: OidcSettings;
  readonly #onTrouble: (error: unknown) => void;
  readonly #fetch = proxiedFetch();
  #known: DashboardSignIn | null = null;
  #askAfter = 0;
  #asking: Promise<void> = Promise.resolve();

  /** @param onTrouble called when discovery fails; the cached metadata stays in use */
  constructor(settings: OidcSettings, onTrouble: (error: unknown) => void) {
    this.#settings = settings;
    this.#onTrouble = onTrouble;
  }

  /** Null if discovery has never succeeded. Sign-in with an API key still works. */
  async signIn(now = Date.now()): Promise<DashboardSignIn | null> {
    if (now >= this.#askAfter) {
      this.#askAfter = now + TRY_AGAIN_MS;
      this.#asking = this.#learn(now);
    }
    // Serve cached metadata while it is being refreshed.
    if (this.#known === null) await this.#asking;
    return this.#known;
  }

  async #learn(now: number): Promise<void> {
    try {
      this.#known = await this.#ask();
      this.#askAfter = now + FRESH_MS;
    } catch (error) {
      this.#onTrouble(error);
    }
  }

  async #ask(): Promise<DashboardSignIn> {
    const { issuer, ...client } = this.#settings;
    const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const response = await this.#fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS), redirect: 'error' });
    if (!response.ok) throw new Error(`${url} answered ${response.status}`);
    const metadata = metadataSchema.parse(await response.json());
    if (metadata.issuer !== issuer) throw new Error(`${url} names the issuer ${metadata.issuer}, expected ${issuer}`);
    return {
      issuer,
      ...client,
      authorizationEndpoint: metadata.authorization_endpoint,
      tokenEndpoint: metadata.token_endpoint,
      endSessionEndpoint: metadata.end_session_endpoint ?? null,
    };
  }
}
