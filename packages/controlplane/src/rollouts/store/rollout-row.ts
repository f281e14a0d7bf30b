import { type Selectable, sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { RolloutNodesTable, RolloutsTable } from '../../db/generated/tables.ts';

export type RolloutRow = Selectable<RolloutsTable>;
export type RolloutNodeRow = Selectable<RolloutNodesTable>;

/** Locks a rollout's row to serialize its evaluations and controls. */
export async function lockRollout(db: Db, rolloutId: string): Promise<RolloutRow> {
  return db.selectFrom('rollouts').selectAll().where('id', '=', rolloutId).forUpdate().executeTakeFirstOrThrow();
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
    .forUpdate()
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
