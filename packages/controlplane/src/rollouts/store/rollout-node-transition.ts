import type { EventKind } from '@hoodcloud/contracts/common/event-kinds';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import {
  isEndedNode,
  NODE_UPGRADE_TRANSITIONS,
  type NodeUpgradeStatus,
} from '@hoodcloud/domain/state/node-upgrade-status';
import { assertTransition } from '@hoodcloud/domain/state/transition';
import type { UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { sql, type UpdateObject } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import type { Tables } from '../../db/generated/tables.ts';
import { appendEvent, appendEvents, nodeSubject } from '../../events/append-event.ts';
import { nameNodesIn } from './name-nodes.ts';

export interface RolloutNodeTransition {
  readonly rolloutId: string;
  readonly nodeId: string;
  readonly from: NodeUpgradeStatus;
  readonly to: NodeUpgradeStatus;
  readonly phase?: UpgradePhase;
  readonly reason: Reason;
  readonly actor: string;
  /** Other columns to write with the transition: versions, checksums, error, times. */
  readonly facts?: Omit<
    UpdateObject<Tables, 'rollout_nodes'>,
    'status' | 'status_reason' | 'status_reason_params' | 'upgrade_phase'
  >;
}

/**
 * `transitionRolloutNodes` for one node.
 * @returns false when its status is no longer `from`; nothing is written then
 */
export async function transitionRolloutNode(
  db: Db,
  { nodeId, reason, ...change }: RolloutNodeTransition,
): Promise<boolean> {
  return (await transitionRolloutNodes(db, change, new Map([[nodeId, reason]]))) === 1;
}

/**
 * Skips pending nodes.
 * @param reasons by node id
 */
export async function skipNodes(
  db: Db,
  rolloutId: string,
  reasons: ReadonlyMap<string, Reason>,
  actor = 'system:rollout',
): Promise<void> {
  if (reasons.size === 0) return;
  const named = await nameNodesIn(db, [...reasons.values()]);
  const byNode = new Map([...reasons].map(([nodeId, why], index) => [nodeId, named[index] ?? why]));
  await transitionRolloutNodes(db, { rolloutId, from: 'pending', to: 'skipped', actor }, byNode);
}

/**
 * Changes the reason of a skipped node. `retry_by_operator` requests an attempt, and that control has its own event.
 * Any other reason withdraws the request and is reported as a new skip.
 */
export async function restateSkipped(
  db: Db,
  { rolloutId, nodeId }: Pick<RolloutNodeTransition, 'rolloutId' | 'nodeId'>,
  why: Reason,
  actor: string,
): Promise<void> {
  const [reason = why] = await nameNodesIn(db, [why]);
  const row = await db
    .updateTable('rollout_nodes')
    .set({
      status_reason: reason.code,
      status_reason_params: json(reason.params),
      offered_at: null,
      updated_at: sql<Date>`clock_timestamp()`,
    })
    .where('rollout_id', '=', rolloutId)
    .where('node_id', '=', nodeId)
    .where('status', '=', 'skipped')
    .returning(['attempt_count', 'attempt_direction'])
    .executeTakeFirst();
  if (!row || reason.code === 'retry_by_operator') return;
  await appendEvent(db, {
    kind: 'node_upgrade_skipped',
    ...nodeSubject(nodeId, rolloutId),
    reason,
    actor,
    data: { from: 'skipped', to: 'skipped', phase: null, attempt: row.attempt_count, direction: row.attempt_direction },
  });
}

/**
 * The only writer of `rollout_nodes.status`: validates the transition, updates the rows whose status is still `from`,
 * and appends the events.
 * @param reasons by node id, in lower case as Postgres returns it
 * @returns how many rows were updated
 * @throws IllegalTransitionError; a unique violation of `one_change_per_node` when another attempt is in progress
 */
export async function transitionRolloutNodes(
  db: Db,
  change: Omit<RolloutNodeTransition, 'nodeId' | 'reason'>,
  reasons: ReadonlyMap<string, Reason>,
): Promise<number> {
  assertTransition('node upgrade', NODE_UPGRADE_TRANSITIONS, change.from, change.to);
  // Use the database clock, because rules compare these times with the timestamps of controls.
  const now = sql<Date>`clock_timestamp()`;
  const nodeIds = [...reasons.keys()];
  const reason = sql`${json(Object.fromEntries(reasons))} -> node_id::text`;
  const rows = await db
    .updateTable('rollout_nodes')
    .set({
      ...change.facts,
      status: change.to,
      status_reason: sql`${reason} ->> 'code'`,
      status_reason_params: sql`${reason} -> 'params'`,
      ...(change.phase && { upgrade_phase: change.phase, phase_changed_at: now }),
      ...(change.to === 'in_progress' && {
        started_at: now,
        ended_at: null,
        offered_at: null,
        error_message: null,
        error_code: null,
      }),
      // A rollback that is finished late is no new failure, so its times stay.
      ...(isEndedNode(change.to) && !isEndedNode(change.from) && { ended_at: now, ...outcomeOfUpgrade(change.to) }),
      updated_at: now,
    })
    .where('rollout_id', '=', change.rolloutId)
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .where('status', '=', change.from)
    .returning(['node_id', 'attempt_count', 'attempt_direction'])
    .execute();
  await appendEvents(
    db,
    rows.map((row) => ({
      kind: eventKind(change.to),
      ...nodeSubject(row.node_id, change.rolloutId),
      reason: reasons.get(row.node_id) ?? null,
      actor: change.actor,
      data: {
        from: change.from,
        to: change.to,
        phase: change.phase ?? null,
        attempt: row.attempt_count,
        direction: row.attempt_direction,
      },
    })),
  );
  return rows.length;
}

/** Records the upgrade's outcome for later rollouts to the same version. Rollbacks and skips do not change it. */
function outcomeOfUpgrade(to: NodeUpgradeStatus) {
  if (to === 'skipped') return {};
  const outcome = to === 'succeeded' ? 'succeeded' : 'failed';
  return {
    upgrade_outcome: sql<
      typeof outcome
    >`case attempt_direction when 'upgrade' then ${outcome} else upgrade_outcome end`,
    upgrade_outcome_at: sql<Date>`case attempt_direction when 'upgrade' then clock_timestamp() else upgrade_outcome_at end`,
  };
}

function eventKind(to: NodeUpgradeStatus): EventKind {
  if (to === 'in_progress') return 'node_upgrade_started';
  if (to === 'skipped') return 'node_upgrade_skipped';
  return to === 'validating' ? 'node_upgrade_phase_changed' : 'node_upgrade_completed';
}
