import type { Database } from '../db/database.ts';
import type { Feature } from '../feature/feature.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { groupActivities } from './group-activities.ts';
import { groupRoutes } from './group-routes.ts';

/** The routes of rollout groups and the activity of their workflow. */
export function groupFeature(db: Database, sources: RolloutSources): Feature {
  return {
    name: 'rollout-groups',
    routes: groupRoutes({ db, sources }),
    activities: { ...groupActivities(db, sources.targets) },
  };
}
