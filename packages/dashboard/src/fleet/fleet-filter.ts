import { NODE_STATES } from '@hoodcloud/domain/state/node-state';
import type { NodeFilter } from '../live/queries.ts';

/** The fleet filters, as URL parameters. */
export const FLEET_FILTERS = ['name', 'chain', 'version', 'state', 'zone', 'offline'] as const;
export type FleetFilter = Readonly<Record<(typeof FLEET_FILTERS)[number], string>>;

/** Converts the URL filter to an API query, ignoring invalid values. */
export function nodeFilterOf({ name, chain, version, state, zone, offline }: FleetFilter): NodeFilter {
  const known = NODE_STATES.find((one) => one === state);
  return {
    ...(name !== '' && { name }),
    ...(chain !== '' && { chain_profile_id: chain }),
    ...(version !== '' && { version }),
    ...(known !== undefined && { state: known }),
    ...(zone !== '' && { zone }),
    ...(offline === 'yes' && { online: 'false' }),
  };
}
