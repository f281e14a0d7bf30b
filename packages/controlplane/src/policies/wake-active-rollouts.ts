import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../db/database.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';

/** Wakes every active rollout to re-evaluate what it is waiting for. */
export async function wakeActiveRollouts(db: Db): Promise<void> {
  const rollouts = await db
    .selectFrom('rollouts')
    .select('id')
    .where('status', 'in', ACTIVE_ROLLOUT_STATUSES)
    .execute();
  for (const { id } of rollouts) await wakeRollout(db, id);
}
