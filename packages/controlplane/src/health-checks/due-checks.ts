import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import { DUE_AT, MOST_PER_RUN, NOW, type OpenActivity } from '../temporal/heartbeats-due.ts';

export async function dueValidations(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('health_validations')
    .select('id')
    .where('status', '=', 'open')
    .where(DUE_AT, '<=', NOW)
    .orderBy(DUE_AT)
    .limit(MOST_PER_RUN)
    .forNoKeyUpdate()
    .skipLocked();
  const rows = await db
    .updateTable('health_validations')
    .set({ heartbeat_forwarded_at: NOW })
    .where('id', '=', sql<string>`any(array${due})`)
    .returning(['id', 'workflow_id'])
    .execute();
  return rows.map(({ id, workflow_id }) => ({ workflowId: workflow_id, activityId: id, details: null }));
}
