import type { Registry } from 'prom-client';
import type { Database } from '../db/database.ts';
import { EVENTS_PUBLISHED } from '../events/event-relay.ts';
import type { Feature, Reconciler } from '../feature/feature.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { calendarMetrics } from './calendar-metrics.ts';
import { reportFailingSources } from './failing-sources.ts';
import { feedRoutes } from './feed-routes.ts';
import { reportMissedForks } from './missed-forks.ts';
import { remindOfUpgrades } from './upgrade-reminders.ts';

/** Where the calendar goes besides the API's lists: the iCalendar feed, reminders and metrics. */
export function upcomingOutputsFeature(db: Database, chains: ChainLimits, registry: Registry): Feature {
  return {
    name: 'upcoming-outputs',
    routes: (api) => feedRoutes(api, db, chains),
    reconcilers: [reminders(db, chains), calendarMetrics(db, chains, registry)],
  };
}

export function reminders(db: Database, chains: ChainLimits): Reconciler {
  return {
    name: 'upgrade-reminders',
    intervalMs: 5_000,
    wokenBy: EVENTS_PUBLISHED,
    restMs: 2000,
    run: (now) =>
      db
        .transaction()
        .execute(
          async (tx) =>
            (await remindOfUpgrades(tx, chains, now)) +
            (await reportFailingSources(tx, now)) +
            (await reportMissedForks(tx)),
        ),
  };
}
