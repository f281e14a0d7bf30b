import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { publishedTime } from '@hoodcloud/domain/upcoming/published-time';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Selectable } from 'kysely';
import type { Db } from '../db/database.ts';
import type { CalendarFeedTimesTable } from '../db/generated/tables.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { withLiveReadiness } from '../upcoming/live-readiness.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';

/** How long a done or cancelled upgrade stays in the feed. */
const KEPT_MS = 30 * 86_400_000;

type FeedTime = Selectable<CalendarFeedTimesTable>;

export interface FeedEntry {
  readonly upgrade: UpcomingUpgradeView;
  readonly startsAt: Date;
  /** Rises with each change of the entry. */
  readonly sequence: number;
  readonly changedAt: Date;
}

/** The upgrades that have a time. It records the times that it returns, so that every instance serves the same. */
export async function feedEntries(
  db: Db,
  chains: ChainLimits,
  chain: string | undefined,
  now: Date,
): Promise<FeedEntry[]> {
  const upgrades = await readUpcoming(db, { chain, state: 'all' });
  const times = await db.selectFrom('calendar_feed_times').selectAll().execute();
  const published = new Map(times.map((time) => [time.upcoming_id, time]));
  const entries: FeedEntry[] = [];
  for (const upgrade of upgrades) {
    if (isClosed(upgrade.state) && now.getTime() - Date.parse(upgrade.state_changed_at) > KEPT_MS) continue;
    const time = await timeOf(db, upgrade, published.get(upgrade.id), now);
    if (time === undefined) continue;
    const changedAt = new Date(Math.max(time.moved_at.getTime(), Date.parse(upgrade.updated_at)));
    const live = await withLiveReadiness(db, chains, upgrade);
    entries.push({ upgrade: live, startsAt: time.starts_at, sequence: upgrade.revision + time.moves, changedAt });
  }
  return entries;
}

async function timeOf(
  db: Db,
  { id, state, height, expected_at }: UpcomingUpgradeView,
  published: FeedTime | undefined,
  now: Date,
): Promise<FeedTime | undefined> {
  // A cancelled upgrade stays where subscribers saw it. If none did, they need not hear of it.
  if (expected_at === null || state === 'cancelled') return published;
  const before = published?.starts_at.getTime() ?? null;
  const expected = Date.parse(expected_at);
  const at = height === null ? expected : publishedTime(expected, before, now.getTime());
  if (at === before) return published;
  const moved = { starts_at: new Date(at), moved_at: now };
  return db
    .insertInto('calendar_feed_times')
    .values({ upcoming_id: id, ...moved })
    .onConflict((conflict) =>
      conflict
        .column('upcoming_id')
        .doUpdateSet((eb) => ({ ...moved, moves: eb('calendar_feed_times.moves', '+', 1) })),
    )
    .returningAll()
    .executeTakeFirstOrThrow();
}
