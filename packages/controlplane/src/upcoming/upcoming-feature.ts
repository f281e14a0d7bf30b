import type { Feature, Services } from '../feature/feature.ts';
import type { AdoptionFiles } from './adopt-draft.ts';
import { calendarLoop } from './calendar-loop.ts';
import { upcomingRoutes } from './upcoming-routes.ts';

/** The calendar of upcoming upgrades. */
export function upcomingFeature(services: Services, files: AdoptionFiles): Feature {
  return {
    name: 'upcoming',
    routes: (api) => upcomingRoutes(api, services.db, files),
    reconcilers: [calendarLoop(services, files)],
  };
}
