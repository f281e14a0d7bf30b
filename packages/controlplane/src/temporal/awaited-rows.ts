import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { isAbandoned } from '@hoodcloud/domain/rollout/decide/stalled-answer';
import type { Db } from '../db/database.ts';
import type { CommandEnd, ValidationEnd } from '../workflows/activity-types.ts';

/** How a command ended; null while it is open. */
export async function commandEnd(db: Db, commandId: string): Promise<CommandEnd | null> {
  const row = await db
    .selectFrom('agent_commands')
    .select(['ended_at', 'outcome', 'operation'])
    .where('id', '=', commandId)
    .executeTakeFirst();
  if (!row?.ended_at) return null;
  return row.outcome === 'completed' ? 'completed' : 'not_completed';
}

/** How a health check ended; null while it is open. */
export async function validationEnd(db: Db, validationId: string): Promise<ValidationEnd | null> {
  const row = await db
    .selectFrom('health_validations')
    .select(['status', 'reasons'])
    .where('id', '=', validationId)
    .executeTakeFirst();
  if (!row || row.status === 'open') return null;
  return isAbandoned(row.reasons as readonly Reason[]) ? 'abandoned' : row.status;
}

/** The result to complete a waiting activity with; null while its command or health check is still open. */
export async function awaitedEnd(db: Db, activityId: string): Promise<CommandEnd | ValidationEnd | null> {
  return (await commandEnd(db, activityId)) ?? (await validationEnd(db, activityId));
}
