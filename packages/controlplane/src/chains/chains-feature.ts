import type { Database } from '../db/database.ts';
import type { Feature } from '../feature/feature.ts';
import { chainFileRoutes } from './chain-file-routes.ts';
import type { ChainSources } from './chain-read-model.ts';
import { chainRoutes } from './chain-routes.ts';
import { configWatch } from './config-watch.ts';
import { manifestRoutes } from './manifest-routes.ts';

/** Loads the chain files and shows them. */
export function chainsFeature(
  sources: ChainSources & { readonly db: Database },
  pollMs: number,
  manualRollouts: 'allow' | 'deny',
): Feature {
  const { db, snapshots } = sources;
  return {
    name: 'manifests',
    routes: (api) => {
      chainRoutes(sources)(api);
      chainFileRoutes(db, snapshots)(api);
      manifestRoutes({ db, chains: sources.chains, manualRollouts })(api);
    },
    reconcilers: [configWatch(db, snapshots, pollMs)],
  };
}
