import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { GroupControlSignal } from '../workflows/activity-types.ts';
import { groupWorkflowId, nodeWorkflowId, rolloutWorkflowId } from '../workflows/workflow-ids.ts';

const FEW_IN_FLIGHT = 10;

/** Signals of `RolloutWorkflow`: the specification's controls, and `wake` for everything else. */
export type RolloutSignal = 'pause' | 'resume' | 'cancel' | 'force' | 'approve_canary' | 'wake';

/**
 * Queues a signal that makes the rollout re-evaluate. The relay uses signal-with-start, so a lost workflow restarts.
 * @param afterMs the minimum delay before delivery, in milliseconds
 */
export async function wakeRollout(
  db: Db,
  rolloutId: string,
  signal: RolloutSignal = 'wake',
  afterMs = 0,
): Promise<void> {
  await wakeRolloutAt(db, rolloutId, signal, sql`now() + make_interval(secs => ${afterMs / 1000})`);
}

/**
 * Queues a wake-up that may be delayed. While many nodes are in flight it is due at the next full second, so that the
 * relay merges them into one signal. The last nodes of a batch wake the rollout immediately.
 */
export async function wakeRolloutWithOthers(db: Db, rolloutId: string): Promise<void> {
  const many = sql`exists (select from rollout_nodes
    where rollout_id = ${rolloutId} and status in ('in_progress', 'validating') offset ${sql.lit(FEW_IN_FLIGHT)})`;
  const at = sql<Date>`case when ${many} then date_trunc('second', now()) + interval '1 second' else now() end`;
  await wakeRolloutAt(db, rolloutId, 'wake', at);
}

async function wakeRolloutAt(db: Db, rolloutId: string, signal: RolloutSignal, at: RawBuilder<Date>): Promise<void> {
  await db
    .insertInto('engine_messages')
    .values({
      workflow_type: 'RolloutWorkflow',
      workflow_id: rolloutWorkflowId(rolloutId),
      signal,
      next_attempt_at: at,
    })
    .execute();
}

/** Signals of `RolloutGroupWorkflow`: the specification's controls, and `wake` for everything else. */
export type GroupSignal = GroupControlSignal | 'wake';

/** Queues a signal that makes the group re-evaluate; it is delivered like a rollout's. */
export async function wakeGroup(db: Db, groupId: string, signal: GroupSignal = 'wake'): Promise<void> {
  await db
    .insertInto('engine_messages')
    .values({ workflow_type: 'RolloutGroupWorkflow', workflow_id: groupWorkflowId(groupId), signal })
    .execute();
}

/** Queues the start of a node's workflow. Retries need this, since the rollout's workflow may have finished. */
export async function startNodeUpgrade(db: Db, rolloutId: string, nodeId: string): Promise<void> {
  await db
    .insertInto('engine_messages')
    .values({ workflow_type: 'UpgradeNodeWorkflow', workflow_id: nodeWorkflowId(rolloutId, nodeId), signal: 'wake' })
    .execute();
}

/** Queues the completion of a waiting activity. The relay reads the result from the row and completes it by id. */
export function completeActivity(db: Db, workflowId: string, activityId: string): Promise<void> {
  return completeActivities(db, [{ workflowId, activityId }]);
}

/** `completeActivity` for many activities, in one statement. */
export async function completeActivities(
  db: Db,
  activities: readonly { readonly workflowId: string; readonly activityId: string }[],
): Promise<void> {
  if (activities.length === 0) return;
  const messages = activities.map(({ workflowId, activityId }) => ({
    workflow_type: 'UpgradeNodeWorkflow' as const,
    workflow_id: workflowId,
    activity_id: activityId,
  }));
  await db.insertInto('engine_messages').values(messages).execute();
}
