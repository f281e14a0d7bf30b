import { reason } from '@hoodcloud/domain/reasons/reasons';
import { type InsertObject, type Selectable, sql } from 'kysely';
import type { AwaitedRow } from '../commands/attempt-commands.ts';
import { attemptIdOf } from '../commands/attempt-id.ts';
import { type Database, type Db, json } from '../db/database.ts';
import type { HealthValidationsTable, Tables } from '../db/generated/tables.ts';
import { DUE_AT, MOST_PER_RUN, NOW, type OpenActivity } from '../temporal/heartbeat-timeout.ts';
import type { AttemptRef } from '../workflows/activity-types.ts';

export type ValidationRow = Selectable<HealthValidationsTable>;

export async function findValidation(db: Db, ref: AttemptRef): Promise<ValidationRow | null> {
  return (await findValidations(db, [ref])).get(ref.nodeId) ?? null;
}

/** By node id: the health checks of attempts on different nodes. */
export async function findValidations(db: Db, refs: readonly AttemptRef[]): Promise<Map<string, ValidationRow>> {
  if (refs.length === 0) return new Map();
  const rows = await db
    .selectFrom('health_validations')
    .selectAll()
    .where('attempt_id', 'in', refs.map(attemptIdOf))
    .execute();
  return new Map(rows.map((row) => [row.node_id, row]));
}

/** Records that workflows have read the results of their attempts' checks, if those have finished. */
export async function takeCheckResults(db: Db, attemptIds: readonly string[]): Promise<void> {
  await sql`
    update health_validations set result_taken_at = clock_timestamp()
     where attempt_id = any(${attemptIds}::text[]) and ended_at is not null and result_taken_at is null`.execute(db);
}

/** The reason lets `resumeAttempt` distinguish this from a real health check failure. */
export async function closeValidation(tx: Db, ref: AttemptRef): Promise<AwaitedRow | undefined> {
  const reasons = json([reason('outcome_unknown', { cause: 'The health check starts again then.' })]);
  return tx
    .updateTable('health_validations')
    .set({ status: 'failed', reasons, ended_at: sql<Date>`clock_timestamp()` })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('status', '=', 'open')
    .returning(['id', 'workflow_id', sql<boolean>`false`.as('undelivered')])
    .executeTakeFirst();
}

/** Restarts the check, so that the time in which the node was unreachable does not count against it. */
export async function reopenValidation(tx: Db, ref: AttemptRef): Promise<void> {
  await tx
    .updateTable('health_validations')
    .set({
      status: 'open',
      reasons: json([]),
      stalled_at: null,
      since: sql<Date>`clock_timestamp()`,
      ended_at: null,
      result_taken_at: null,
    })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where(sql<boolean>`reasons -> 0 ->> 'code' = 'outcome_unknown'`)
    .execute();
}

/** Opens the health checks of attempts. */
export async function insertValidations(
  tx: Db,
  checks: readonly InsertObject<Tables, 'health_validations'>[],
): Promise<ValidationRow[]> {
  return checks.length === 0 ? [] : tx.insertInto('health_validations').values(checks).returningAll().execute();
}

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
