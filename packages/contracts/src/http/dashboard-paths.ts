/** The dashboard's routes. The api role serves the same page for each, and the browser renders the route. */
export const DASHBOARD_PATHS = {
  overview: '/',
  addHost: '/add-host',
  upcoming: '/upcoming',
  announce: '/upcoming/announce',
  upcomingUpgrade: '/upcoming/:id',
  rollouts: '/rollouts',
  rollout: '/rollouts/:id',
  plans: '/plans',
  newPlan: '/plans/new',
  plan: '/plans/:id',
  signing: '/signing',
  fleet: '/nodes',
  node: '/nodes/:id',
  groups: '/groups',
  newGroup: '/groups/new',
  group: '/groups/:id',
  incidents: '/incidents',
  approvals: '/approvals',
  chains: '/chains',
  chain: '/chains/:id',
  policies: '/policies',
  notifications: '/notifications',
  audit: '/audit',
  /** The redirect URI for the OpenID provider. */
  signIn: '/sign-in',
} as const;

/** The path of one resource's page, e.g. `pathOf('node', id)`. */
export function pathOf(page: 'rollout' | 'plan' | 'node' | 'group' | 'chain' | 'upcomingUpgrade', id: string): string {
  return DASHBOARD_PATHS[page].replace(':id', encodeURIComponent(id));
}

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
