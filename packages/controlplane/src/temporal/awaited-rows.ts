import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { isAbandoned } from '@hoodcloud/domain/rollout/decide/check-controls';
import type { Db } from '../db/database.ts';
import type { CommandEnd, ValidationEnd } from '../workflows/activity-types.ts';

/** How a command ended; null while it is open. */
export async function commandEnd(db: Db, commandId: string): Promise<CommandEnd | null> {
  return endOf(await findAwaited(db, commandId));
}

function findAwaited(db: Db, commandId: string) {
  return db
    .selectFrom('agent_commands as c')
    .innerJoin('rollout_nodes as r', 'r.id', 'c.rollout_node_id')
    .select(['c.ended_at', 'c.outcome', 'r.awaits_workflow'])
    .where('c.id', '=', commandId)
    .executeTakeFirst();
}

function endOf(command: Awaited<ReturnType<typeof findAwaited>>): CommandEnd | null {
  if (!command?.ended_at) return null;
  return command.outcome === 'completed' ? 'completed' : 'not_completed';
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

/**
 * The result to complete a waiting activity with. Null while its command or health check is still open, and while the
 * attempt has no workflow: the one that takes over reads the row by itself.
 */
export async function awaitedEnd(db: Db, activityId: string): Promise<CommandEnd | ValidationEnd | null> {
  const command = await findAwaited(db, activityId);
  if (!command) return validationEnd(db, activityId);
  return command.awaits_workflow ? null : endOf(command);
}
