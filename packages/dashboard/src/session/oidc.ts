import type { DashboardSignIn } from '@hoodcloud/contracts/http/dashboard-paths';
import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import * as oauth from 'oauth4webapi';

/** Stores the state that must survive the redirect to the provider. It grants no access by itself. */
const STORED_AS = 'hoodcloud-sign-in';
/**
 * The ID token grants nothing here: it is only the hint for signing out, and the API verifies the access token. So
 * neither its algorithm nor a wrong clock in the browser should prevent a sign-in.
 */
const ID_TOKEN_ALGORITHMS = [
  'EdDSA',
  'Ed25519',
  ...['RS', 'PS', 'ES', 'HS'].flatMap((kind) => [256, 384, 512].map((bits) => `${kind}${bits}`)),
];
const ID_TOKEN_CLOCK_TOLERANCE_SECONDS = 24 * 3600;

interface Begun {
  readonly state: string;
  readonly verifier: string;
  readonly returnTo: string;
}

/** The provider's tokens, kept only in memory. */
export interface Tokens {
  readonly access: string;
  readonly refresh: string | null;
  readonly id: string | null;
  /** Epoch milliseconds; null: the provider did not say. */
  readonly expiresAt: number | null;
}

/** How people sign in at a provider; null: the server offers API keys only. */
export function signInSettings(): DashboardSignIn | null {
  const text = document.querySelector<HTMLMetaElement>('meta[name="oidc"]')?.content ?? '';
  return text.startsWith('{') ? (JSON.parse(text) as DashboardSignIn) : null;
}

/** Redirects to the provider: Authorization Code with PKCE (RFC 7636, RFC 9700). @throws Error without https */
export async function beginSignIn(settings: DashboardSignIn): Promise<void> {
  if (!isSecureContext) throw new Error('Single sign-on requires https. Open the dashboard at its https address.');
  const [state, verifier] = [oauth.generateRandomState(), oauth.generateRandomCodeVerifier()];
  sessionStorage.setItem(STORED_AS, JSON.stringify({ state, verifier, returnTo: placeToReturnTo() } satisfies Begun));
  goTo(settings.authorizationEndpoint, {
    response_type: 'code',
    client_id: settings.clientId,
    redirect_uri: redirectUri(),
    scope: settings.scopes,
    state,
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    ...targetParameters(settings),
  });
}

/** Whether this page load is the redirect back from the provider. */
export function isComingBack(): boolean {
  return location.pathname === DASHBOARD_PATHS.signIn && /[?&](code|error)=/.test(location.search);
}

/**
 * Exchanges the authorization code for tokens. The URL is cleared first, so that the code is neither kept in the
 * browser history nor used twice.
 * @throws Error with a message for the user
 */
export async function finishSignIn(settings: DashboardSignIn): Promise<Tokens> {
  const answer = new URLSearchParams(location.search);
  const begun = JSON.parse(sessionStorage.getItem(STORED_AS) ?? 'null') as Begun | null;
  sessionStorage.removeItem(STORED_AS);
  history.replaceState(null, '', begun?.returnTo ?? DASHBOARD_PATHS.overview);
  const error = answer.get('error');
  if (error !== null) throw new Error(`The provider refused: ${answer.get('error_description') ?? error}.`);
  if (begun === null || answer.get('state') !== begun.state) {
    throw new Error('This sign-in was not started in this tab. Sign in again.');
  }
  const { server, client, options } = partiesOf(settings);
  return readTokens(async () => {
    const code = oauth.validateAuthResponse(server, client, answer, begun.state);
    const response = await oauth.authorizationCodeGrantRequest(
      server,
      client,
      oauth.None(),
      code,
      redirectUri(),
      begun.verifier,
      options,
    );
    return oauth.processAuthorizationCodeResponse(server, client, response);
  });
}

/** @throws Error when the provider refuses or can't be reached */
export async function refreshTokens(settings: DashboardSignIn, before: Tokens): Promise<Tokens> {
  const { server, client, options } = partiesOf(settings);
  const tokens = await readTokens(async () => {
    const response = await oauth.refreshTokenGrantRequest(server, client, oauth.None(), before.refresh ?? '', options);
    return oauth.processRefreshTokenResponse(server, client, response);
  });
  return { ...tokens, refresh: tokens.refresh ?? before.refresh, id: tokens.id ?? before.id };
}

/** Ends the session at the provider too, if it supports that. The provider redirects back here. */
export function endSession(settings: DashboardSignIn, { id }: Tokens): void {
  if (settings.endSessionEndpoint === null) return;
  goTo(settings.endSessionEndpoint, {
    client_id: settings.clientId,
    post_logout_redirect_uri: `${location.origin}/`,
    ...(id !== null && { id_token_hint: id }),
  });
}

/** The settings in the library's terms. */
function partiesOf(settings: DashboardSignIn): {
  server: oauth.AuthorizationServer;
  client: oauth.Client;
  options: oauth.TokenEndpointRequestOptions;
} {
  return {
    server: {
      issuer: settings.issuer,
      token_endpoint: settings.tokenEndpoint,
      id_token_signing_alg_values_supported: ID_TOKEN_ALGORITHMS,
    },
    client: { client_id: settings.clientId, [oauth.clockTolerance]: ID_TOKEN_CLOCK_TOLERANCE_SECONDS },
    options: {
      additionalParameters: targetParameters(settings),
      // The control plane passes on a plain http endpoint only if it is on loopback.
      [oauth.allowInsecureRequests]: true,
      [oauth.customFetch]: (url, init) => fetch(url, { ...init, credentials: 'omit' } as RequestInit),
    },
  };
}

/** Which API the access token is for. Providers want one parameter or the other. */
function targetParameters({ resource, audience }: DashboardSignIn): Record<string, string> {
  return { ...(resource && { resource }), ...(audience && { audience }) };
}

async function readTokens(exchange: () => Promise<oauth.TokenEndpointResponse>): Promise<Tokens> {
  const answer = await exchange().catch((cause: Error) => {
    throw new Error(messageOf(cause), { cause });
  });
  return {
    access: answer.access_token,
    refresh: answer.refresh_token ?? null,
    id: answer.id_token ?? null,
    expiresAt: answer.expires_in ? Date.now() + answer.expires_in * 1000 : null,
  };
}

function messageOf(error: Error): string {
  // `fetch` rejects with a plain TypeError; those of the library have a code.
  if (error instanceof TypeError && !('code' in error)) {
    return 'Cannot reach the provider. Try again, or sign in with an API key.';
  }
  if (error instanceof oauth.ResponseBodyError) {
    return `The provider returned no token: ${error.error_description ?? error.error}.`;
  }
  const response = error instanceof oauth.WWWAuthenticateChallengeError ? error.response : error.cause;
  if (response instanceof Response) return `The provider returned no token: HTTP ${response.status}.`;
  return `The provider's response is invalid: ${error.message}.`;
}

/** An endpoint may have a query of its own, which is kept. */
function goTo(endpoint: string, parameters: Record<string, string>): void {
  const url = new URL(endpoint);
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  location.assign(url);
}

function redirectUri(): string {
  return `${location.origin}${DASHBOARD_PATHS.signIn}`;
}

function placeToReturnTo(): string {
  return location.pathname === DASHBOARD_PATHS.signIn
    ? DASHBOARD_PATHS.overview
    : `${location.pathname}${location.search}`;
}
