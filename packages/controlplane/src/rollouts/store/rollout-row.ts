import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { type Insertable, type InsertObject, type Selectable, sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import type { RolloutControlsTable, RolloutNodesTable, RolloutsTable, Tables } from '../../db/generated/tables.ts';

export type RolloutRow = Selectable<RolloutsTable>;
export type RolloutNodeRow = Selectable<RolloutNodesTable>;

/** Locks a rollout's row to serialize its evaluations and controls. */
export async function lockRollout(db: Db, rolloutId: string): Promise<RolloutRow> {
  return db.selectFrom('rollouts').selectAll().where('id', '=', rolloutId).forNoKeyUpdate().executeTakeFirstOrThrow();
}

/**
 * Reads a rollout's row with a shared lock, which blocks controls and evaluations until the transaction ends. An
 * attempt started under this lock has therefore started before any later cancel returns. Null when there is no such
 * rollout.
 */
export async function shareRollout(db: Db, rolloutId: string): Promise<RolloutRow | null> {
  const row = await db.selectFrom('rollouts').selectAll().where('id', '=', rolloutId).forShare().executeTakeFirst();
  return row ?? null;
}

/** Locks a node's row in a rollout; null when there is none. */
export async function lockRolloutNode(
  db: Db,
  ref: { readonly rolloutId: string; readonly nodeId: string },
): Promise<RolloutNodeRow | null> {
  const [row] = await lockRolloutNodes(db, ref.rolloutId, [ref.nodeId]);
  return row ?? null;
}

/** Locks the rows of these nodes in a rollout. Everything that locks several rows does so in ID order. */
export function lockRolloutNodes(db: Db, rolloutId: string, nodeIds: readonly string[]): Promise<RolloutNodeRow[]> {
  return db
    .selectFrom('rollout_nodes')
    .selectAll()
    .where('rollout_id', '=', rolloutId)
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .orderBy('id')
    .forNoKeyUpdate()
    .execute();
}

/** Whether the rollout schedules the hosts of a group that goes host by host. */
export function isLeader({ id, leader_id }: { readonly id: string; readonly leader_id?: string | null }): boolean {
  return leader_id === id;
}

/** Whether the rollout's attempts are started, and its status is set, by its leader. */
export function isFollower({ id, leader_id }: RolloutRow): boolean {
  return leader_id !== null && leader_id !== id;
}

/** The rollouts that follow this one, in upgrade order. */
export async function followersOf(db: Db, rollout: Parameters<typeof isLeader>[0]): Promise<RolloutRow[]> {
  if (!isLeader(rollout)) return [];
  return db
    .selectFrom('rollouts')
    .selectAll()
    .where('leader_id', '=', rollout.id)
    .where('id', '<>', rollout.id)
    .orderBy('component_index')
    .execute();
}

/** Keeps the latest decision, to show what the rollout waits for. */
export async function writeDecision(db: Db, rolloutId: string, decision: object, at: Date): Promise<void> {
  await db
    .updateTable('rollouts')
    .set({ last_decision: json(decision), updated_at: at })
    .where('id', '=', rolloutId)
    .execute();
}

/** Replaces the values in the status reason, without a change of status. */
export async function writeReasonParams(db: Db, rolloutId: string, params: Reason['params']): Promise<void> {
  await db
    .updateTable('rollouts')
    .set({ status_reason_params: json(params) })
    .where('id', '=', rolloutId)
    .execute();
}

/** Begins a new pause in a rollout that is paused. No earlier resume lifts it. */
export async function pauseAgain(db: Db, rolloutId: string, { code, params }: Reason): Promise<void> {
  await db
    .updateTable('rollouts')
    .set({ status_reason: code, status_reason_params: json(params), status_changed_at: sql<Date>`clock_timestamp()` })
    .where('id', '=', rolloutId)
    .execute();
}

export async function noteTargetsResolved(db: Db, rolloutId: string, total: number, at: Date): Promise<void> {
  await db
    .updateTable('rollouts')
    .set({ targets_resolved_at: at, total_nodes: total, updated_at: at })
    .where('id', '=', rolloutId)
    .execute();
}

/** A chain that stays one block below the height for this long has reached it: its nodes halt there. */
const HALTED_AFTER_MS = 60_000;

export async function noteHeightsReached(db: Db): Promise<void> {
  await sql`
    update rollouts r set height_reached_at = clock_timestamp()
      from chain_heights h
     where h.chain_profile_id = r.chain_profile_id and r.start_at_height is not null and r.height_reached_at is null
       and (r.status in ('running', 'paused') or (r.status = 'pending' and r.group_id is null)) and r.direction = 'upgrade'
       and (h.best_height >= r.start_at_height
            or (h.best_height = r.start_at_height - 1
                and h.grew_at < clock_timestamp() - make_interval(secs => ${HALTED_AFTER_MS / 1000})))`.execute(db);
}

/** Stores an operator's control, for the next decision to read. */
export async function insertControl(db: Db, control: Insertable<RolloutControlsTable>): Promise<void> {
  await db.insertInto('rollout_controls').values(control).execute();
}

export async function insertRolloutRow(db: Db, row: InsertObject<Tables, 'rollouts'>): Promise<void> {
  await db.insertInto('rollouts').values(row).execute();
}
