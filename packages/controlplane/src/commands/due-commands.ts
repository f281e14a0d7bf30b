import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import { DUE_AT, MOST_PER_RUN, NOW, type OpenActivity } from '../temporal/heartbeats-due.ts';

export async function dueCommands(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('agent_commands')
    .select('id')
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    // A confirmation is awaited only while its attempt is still validating.
    .where((eb) =>
      eb.or([
        eb('operation', 'in', ['UPGRADE', 'COMPENSATE']),
        eb.and([
          eb('operation', '=', 'CONFIRM'),
          eb('rollout_node_id', 'in', eb.selectFrom('rollout_nodes').select('id').where('status', '=', 'validating')),
        ]),
      ]),
    )
    .where('deadline_at', '>', sql<Date>`clock_timestamp()`)
    .where(DUE_AT, '<=', NOW)
    .orderBy(DUE_AT)
    .limit(MOST_PER_RUN)
    .forNoKeyUpdate()
    .skipLocked();
  const rows = await db
    .updateTable('agent_commands')
    .set({ heartbeat_forwarded_at: NOW })
    .where('id', '=', sql<string>`any(array${due})`)
    .returning(['id', 'workflow_id', 'action_index', 'action_name', 'progress_pct'])
    .execute();
  return rows.map(({ id, workflow_id, ...details }) => ({ workflowId: workflow_id, activityId: id, details }));
}
