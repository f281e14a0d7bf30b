import { setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Disturbance } from '../run/scenario.ts';

/** The other validators vote against every block, for long enough that somebody must be paged. */
export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: 'chain',
  circumstances: ['impaired'],
  seconds: 150,
  async begin({ fleet: { others } }) {
    await Promise.all(others.map((host) => setPauseAfter(host, 0)));
    return () => Promise.all(others.map((host) => setPauseAfter(host, null)));
  },
};
