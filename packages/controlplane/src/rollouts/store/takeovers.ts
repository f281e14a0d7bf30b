import { PACE_MS, roomAtPace } from '@hoodcloud/domain/rollout/batching/wave';
import { type NodeToRun, OFFER_AGAIN_AFTER_MS } from '@hoodcloud/domain/rollout/snapshot/rollout-decision';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';

/** Workflows wait for the delivery of a large release for at most this long, and not for its last few commands. */
const DELIVERY_MS = 15_000;
const FEW_UNDELIVERED = 200;

export interface Takeovers {
  /** The attempts whose workflows are to be started now. */
  readonly offered: readonly NodeToRun[];
  /** Whether any attempt has no workflow yet. */
  readonly areDue: boolean;
}

/**
 * Offers the next wave of attempts that began without a workflow. Waves keep Temporal's queue short for controls and
 * other rollouts. An offer that no workflow takes is repeated; unlike an offer to start, it can also be taken late.
 * Attempts that have failed go first, so that they count and are reported early, and unfinished ones go last.
 */
export async function offerTakeovers(db: Db, rolloutId: string): Promise<Takeovers> {
  const awaits = sql`r.awaits_workflow and r.status = 'in_progress'`;
  const offeredWithin = (ms: number) =>
    sql`r.workflow_offered_at > clock_timestamp() - make_interval(secs => ${ms / 1000})`;
  const counted = await sql<{ due: number; out: number; taken: number }>`
    select count(*) filter (where ${awaits})::int as due,
           count(*) filter (where ${awaits} and ${offeredWithin(OFFER_AGAIN_AFTER_MS)})::int as out,
           count(*) filter (where not r.awaits_workflow and ${offeredWithin(PACE_MS)})::int as taken
      from rollout_nodes r where r.rollout_id = ${rolloutId}`.execute(db);
  const { due = 0, out = 0, taken = 0 } = counted.rows[0] ?? {};
  const room = Math.min(due - out, roomAtPace(taken, out));
  if (room === 0 || (await isDelivering(db, rolloutId))) return { offered: [], areDue: due > 0 };
  // Built once. With the stale statistics that follow a release, a join scans all commands for every row.
  const completedByRow = sql`(select jsonb_object_agg(rollout_node_id, status = 'completed') from agent_commands
    where rollout_id = ${rolloutId} and operation = 'UPGRADE' and ended_at is not null)`;
  // Rows that are locked are being written by a gateway or a worker, which lock many of them in another order.
  const { rows } = await sql<NodeToRun>`
    update rollout_nodes set workflow_offered_at = clock_timestamp()
     where id = any(array(
       select r.id from rollout_nodes r
        where r.rollout_id = ${rolloutId} and ${awaits} and (${offeredWithin(OFFER_AGAIN_AFTER_MS)}) is not true
        order by ${completedByRow} -> r.id::text nulls last, r.node_id
        limit ${room} for no key update of r skip locked))
    returning node_id as "nodeId", attempt_count as attempt`.execute(db);
  return { offered: rows, areDue: true };
}

/** Starting workflows would take the processors from the delivery. Commands for offline agents do not count for long. */
async function isDelivering(db: Db, rolloutId: string): Promise<boolean> {
  const { rows } = await sql`
    select from agent_commands
     where rollout_id = ${rolloutId} and operation = 'UPGRADE' and deliveries = 0
       and created_at > now() - make_interval(secs => ${DELIVERY_MS / 1000})
    offset ${sql.lit(FEW_UNDELIVERED)} limit 1`.execute(db);
  return rows.length > 0;
}

/** Records that the attempts have their workflows. */
export async function noteTakeovers(db: Db, rowIds: readonly string[]): Promise<void> {
  if (rowIds.length === 0) return;
  await db.updateTable('rollout_nodes').set({ awaits_workflow: false }).where('id', 'in', rowIds).execute();
}
