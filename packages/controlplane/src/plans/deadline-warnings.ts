import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { deadlineWarning } from '@hoodcloud/domain/plan/plan-estimate';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { Db } from '../db/database.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { readAnnouncements } from '../upcoming/store/announcements.ts';

/** The chain's forks by time and the announced deadlines of the plan's component, each against the plan's times. */
export async function deadlineWarnings(
  db: Db,
  plan: Pick<RolloutPlanView, 'chain_profile_id' | 'binary_name' | 'schedule' | 'estimate'>,
): Promise<string[]> {
  const { chain_profile_id: chain, schedule, estimate } = plan;
  const dated = (await readUpcoming(db, { chain })).filter(({ height, due_at }) => height === null && due_at !== null);
  if (dated.length === 0) return [];
  const announced = new Set((await readAnnouncements(db, chain)).map(({ dueAt }) => dueAt));
  // `due_at` may also be the start time of a rollout, which is no deadline.
  const isDeadline = ({ binary_name, announcements, due_at }: UpcomingUpgradeView): boolean =>
    binary_name === plan.binary_name && announcements.length > 0 && announced.has(Date.parse(due_at ?? ''));
  const startAt = schedule?.first_start_at ? Date.parse(schedule.first_start_at) : null;
  const times = { now: Date.now(), startAt, durationMs: estimate.rollout_ms };
  return dated
    .filter((upgrade) => upgrade.timed_fork !== undefined || isDeadline(upgrade))
    .map(({ due_at, timed_fork, name, readiness }) =>
      deadlineWarning(
        { at: Date.parse(due_at ?? ''), isFork: timed_fork !== undefined, name: oneLine(name), readiness },
        times,
      ),
    );
}
