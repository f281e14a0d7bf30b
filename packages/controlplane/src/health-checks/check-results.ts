import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';

/** Records what each check is waiting for, to show to operators. Unchanged rows are not written. */
export async function keepReasons(
  db: Db,
  waiting: readonly { id: string; reasons: readonly Reason[] }[],
): Promise<void> {
  if (waiting.length === 0) return;
  await sql`
    update health_validations v set reasons = w.reasons
      from jsonb_to_recordset(${storableJson(waiting)}::jsonb) as w(id uuid, reasons jsonb)
     where v.id = w.id and v.status = 'open' and v.reasons <> w.reasons`.execute(db);
}

/** Stores how each node behaved before its upgrade. */
export async function writeBaselines(db: Db, baselines: readonly { id: string; baseline: object }[]): Promise<void> {
  await sql`
    update health_validations v set baseline = b.baseline
      from jsonb_to_recordset(${storableJson(baselines)}::jsonb) as b(id uuid, baseline jsonb)
     where v.id = b.id`.execute(db);
}

interface CheckResult {
  readonly status: 'passed' | 'failed';
  readonly reasons: readonly Reason[];
  /** The next batch waits until then for a node that is still syncing. */
  readonly catchUpBy: Date | null;
  /** The node is watched until then, and for as long as its rollout runs. */
  readonly watchUntil: Date | null;
}

/** @returns false when the check had already finished */
export async function finishCheck(
  tx: Db,
  id: string,
  { status, reasons, catchUpBy, watchUntil }: CheckResult,
): Promise<boolean> {
  const row = await tx
    .updateTable('health_validations')
    .set({
      status,
      reasons: json(reasons),
      ended_at: sql<Date>`clock_timestamp()`,
      catch_up_by: catchUpBy,
      watch_until: watchUntil,
    })
    .where('id', '=', id)
    .where('status', '=', 'open')
    .returning('id')
    .executeTakeFirst();
  return row !== undefined;
}

/** @returns false when the check had already finished or stalled */
export async function noteStalled(tx: Db, id: string, reasons: readonly Reason[]): Promise<boolean> {
  const row = await tx
    .updateTable('health_validations')
    .set({ stalled_at: sql<Date>`clock_timestamp()`, reasons: json(reasons) })
    .where('id', '=', id)
    .where('status', '=', 'open')
    .where('stalled_at', 'is', null)
    .returning('id')
    .executeTakeFirst();
  return row !== undefined;
}

/**
 * Stops waiting for nodes that have caught up or are gone, and for rollouts that have finished. A node at the edge of
 * its lag limit is synced in one heartbeat and not in the next, so it takes three in a row.
 */
export async function endCatchUps(tx: Db): Promise<{ rollout_id: string; active: boolean }[]> {
  const { rows } = await sql<{ rollout_id: string; active: boolean }>`
    update health_validations v set catch_up_by = null
      from nodes n, rollouts o
     where v.catch_up_by is not null and n.id = v.node_id and o.id = v.rollout_id
       and (n.state in ('terminated', 'failed') or o.status not in ('running', 'paused')
            or (select bool_and(h.judged ->> 'sync_status' = 'synced' and not h.judged ? 'lagging')
                  from (select judged from node_heartbeats where node_id = n.id order by received_at desc limit 3) h))
    returning v.rollout_id, o.status in ('running', 'paused') as active`.execute(tx);
  return rows;
}
