import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';

interface MenuEntry {
  readonly name: string;
  readonly path: string;
  /** The keyboard shortcut is `g` followed by this key. */
  readonly key: string;
  readonly startsSection?: true;
}

/** The top-level pages in menu order. */
export const PAGES: readonly MenuEntry[] = [
  { name: 'Overview', path: DASHBOARD_PATHS.overview, key: 'h' },
  { name: 'Signing', path: DASHBOARD_PATHS.signing, key: 'v' },
  { name: 'Upcoming', path: DASHBOARD_PATHS.upcoming, key: 'u' },
  { name: 'Approvals', path: DASHBOARD_PATHS.approvals, key: 'p' },
  { name: 'Incidents', path: DASHBOARD_PATHS.incidents, key: 'i' },
  { name: 'Rollouts', path: DASHBOARD_PATHS.rollouts, key: 'r', startsSection: true },
  { name: 'Groups', path: DASHBOARD_PATHS.groups, key: 'o' },
  { name: 'Plans', path: DASHBOARD_PATHS.plans, key: 'l' },
  { name: 'Fleet', path: DASHBOARD_PATHS.fleet, key: 'f', startsSection: true },
  { name: 'Chains', path: DASHBOARD_PATHS.chains, key: 'c' },
  { name: 'Policies', path: DASHBOARD_PATHS.policies, key: 's' },
  { name: 'Notifications', path: DASHBOARD_PATHS.notifications, key: 'n' },
  { name: 'Audit', path: DASHBOARD_PATHS.audit, key: 'a' },
];
