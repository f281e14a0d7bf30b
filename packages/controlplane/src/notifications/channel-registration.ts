import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { registerChannels } from './channel-store.ts';
import type { OpenChannel } from './open-channels.ts';

const INTERVAL_MS = 30_000;

/** Keeps the stored channels in sync with the configuration. */
export function channelRegistration(db: Database, channels: readonly OpenChannel[]): Reconciler {
  return {
    name: 'notification-channels',
    intervalMs: INTERVAL_MS,
    wokenBy: null,
    runs: 'leader',
    run: async () => {
      await registerChannels(
        db,
        channels.map(({ config }) => config),
      );
      return 0; // one run is always enough
    },
  };
}
