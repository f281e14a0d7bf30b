/** The OpenID Connect settings in the dashboard's `<meta name="oidc">`. Without them, only API keys can sign in. */
export interface DashboardSignIn {
  readonly issuer: string;
  readonly clientId: string;
  /** Separated by spaces, e.g. `openid`. */
  readonly scopes: string;
  /** The resource that the access token is for (RFC 8707); null to use the provider's default. */
  readonly resource: string | null;
  /** The `audience` parameter, which providers such as Auth0 want instead of `resource`. */
  readonly audience?: string;
  readonly authorizationEndpoint: string;
  readonly tokenEndpoint: string;
  /** Null if the provider has no logout endpoint. */
  readonly endSessionEndpoint: string | null;
}
