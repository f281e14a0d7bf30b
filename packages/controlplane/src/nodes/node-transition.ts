import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { NODE_STATE_TRANSITIONS, type NodeState } from '@hoodcloud/domain/state/node-state';
import { assertTransition, canTransition } from '@hoodcloud/domain/state/transition';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { appendEvents, nodeSubject } from '../events/append-event.ts';

export interface NodeTransition {
  readonly nodeId: string;
  readonly from: NodeState;
  readonly to: NodeState;
  readonly reason: Reason;
  /** The rollout the change belongs to; it must own the maintenance that it ends. */
  readonly rolloutId?: string;
  readonly actor: string;
}

/**
 * `transitionNodes` for one node.
 * @returns false, without writing, when the node is in another state or in another rollout's maintenance
 */
export async function transitionNode(db: Db, { nodeId, reason, ...change }: NodeTransition): Promise<boolean> {
  return (await transitionNodes(db, change, new Map([[nodeId, reason]]))) === 1;
}

/**
 * The only writer of `nodes.state`. Validates the transition, applies it if the state is still `from`, and appends the
 * event. Entering maintenance records the prior state and the owner, and only the owner can end it.
 * @param reasons by node id, in lower case as Postgres returns it
 * @returns how many nodes changed
 * @throws IllegalTransitionError
 */
async function transitionNodes(
  db: Db,
  change: Omit<NodeTransition, 'nodeId' | 'reason'>,
  reasons: ReadonlyMap<string, Reason>,
): Promise<number> {
  assertTransition('node', NODE_STATE_TRANSITIONS, change.from, change.to);
  if (change.to === 'maintenance' && !change.rolloutId) throw new Error('maintenance needs an owner');
  let update = db
    .updateTable('nodes')
    .set({
      state: change.to,
      prior_state: change.to === 'maintenance' ? change.from : null,
      maintenance_owner: change.to === 'maintenance' ? (change.rolloutId ?? null) : null,
      updated_at: new Date(),
    })
    .where('id', '=', sql<string>`any(${[...reasons.keys()]}::uuid[])`)
    .where('state', '=', change.from);
  if (change.from === 'maintenance') update = update.where('maintenance_owner', '=', change.rolloutId ?? null);
  const rows = await update.returning('id').execute();
  await appendEvents(
    db,
    rows.map(({ id }) => ({
      kind: 'node_state_changed',
      ...nodeSubject(id, change.rolloutId),
      reason: reasons.get(id) ?? null,
      actor: change.actor,
      data: { from: change.from, to: change.to },
    })),
  );
  return rows.length;
}

export interface MaintenanceChange {
  readonly nodeId: string;
  readonly rolloutId: string;
  readonly reason: Reason;
  readonly actor: string;
}

/**
 * Puts nodes into maintenance for this rollout, from any state that allows it. Idempotent.
 * @returns whether all of them are now in maintenance for this rollout
 */
export async function enterMaintenance(
  db: Db,
  change: Omit<MaintenanceChange, 'nodeId' | 'reason'>,
  reasons: ReadonlyMap<string, Reason>,
): Promise<boolean> {
  const nodes = await lockNodes(db, [...reasons.keys()]);
  let owned = nodes.filter((node) => isOwnedBy(change.rolloutId, node)).length;
  for (const from of new Set(nodes.map(({ state }) => state))) {
    if (!canTransition(NODE_STATE_TRANSITIONS, from, 'maintenance')) continue;
    const alike = nodes.filter(({ state }) => state === from);
    owned += await transitionNodes(db, { ...change, from, to: 'maintenance' }, reasonsOf(alike, reasons));
  }
  return owned === reasons.size;
}

/**
 * Ends this rollout's maintenance of a node. Has no effect if the rollout does not own the node.
 * @returns whether this call ended it
 */
export async function leaveMaintenance(
  db: Db,
  { nodeId, reason, ...change }: MaintenanceChange & { readonly to: NodeState },
): Promise<boolean> {
  return (await leaveMaintenanceTogether(db, change, new Map([[nodeId, reason]]))) === 1;
}

/** `leaveMaintenance` for many nodes. @returns how many left it */
export async function leaveMaintenanceTogether(
  db: Db,
  change: Omit<MaintenanceChange, 'nodeId' | 'reason'> & { readonly to: NodeState },
  reasons: ReadonlyMap<string, Reason>,
): Promise<number> {
  const owned = (await lockNodes(db, [...reasons.keys()])).filter((node) => isOwnedBy(change.rolloutId, node));
  return owned.length === 0 ? 0 : transitionNodes(db, { ...change, from: 'maintenance' }, reasonsOf(owned, reasons));
}

interface LockedNode {
  readonly id: string;
  readonly state: NodeState;
  readonly maintenance_owner: string | null;
}

/** In id order, as for a batch of heartbeats. */
function lockNodes(db: Db, nodeIds: readonly string[]): Promise<LockedNode[]> {
  return db
    .selectFrom('nodes')
    .select(['id', 'state', 'maintenance_owner'])
    .where('id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .orderBy('id')
    .forNoKeyUpdate()
    .execute();
}

function isOwnedBy(rolloutId: string, node: LockedNode): boolean {
  return node.state === 'maintenance' && node.maintenance_owner === rolloutId;
}

function reasonsOf(nodes: readonly LockedNode[], reasons: ReadonlyMap<string, Reason>): Map<string, Reason> {
  const ids = new Set(nodes.map(({ id }) => id));
  return new Map([...reasons].filter(([id]) => ids.has(id)));
}
