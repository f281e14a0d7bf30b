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
