import type { EventKind } from '@hoodcloud/contracts/common/event-kinds';
import { isEndedGroup } from '@hoodcloud/domain/group/group-snapshot';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { ROLLOUT_GROUP_TRANSITIONS, type RolloutGroupStatus } from '@hoodcloud/domain/state/rollout-group-status';
import { assertTransition } from '@hoodcloud/domain/state/transition';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import { releaseChain, takeChain } from '../rollouts/store/chain-owner.ts';
import type { GroupRow } from './group-row.ts';

/**
 * The only writer of `rollout_groups.status`: validates the transition, maintains `active_chains` and appends the
 * event, all in the transaction that holds the row lock.
 * @returns the updated row
 * @throws IllegalTransitionError; RolloutActiveError when another rollout or group owns the chain
 */
export async function transitionGroup(
  db: Db,
  group: GroupRow,
  to: RolloutGroupStatus,
  reason: Reason,
  actor: string,
): Promise<GroupRow> {
  assertTransition('rollout group', ROLLOUT_GROUP_TRANSITIONS, group.status, to);
  const began = group.status === 'pending' && to === 'running';
  const row = await writeStatus(db, group, to, reason, began);
  await keepChainOwner(db, group, to);
  await report(db, row, eventOf(to, began), reason, actor, group.status);
  return row;
}

/**
 * Switches a group to the rollback direction. A finished group reopens and claims its chain again.
 * @throws RolloutActiveError when another rollout or group owns the chain
 */
export async function turnGroupRound(db: Db, group: GroupRow, reason: Reason, actor: string): Promise<GroupRow> {
  if (group.status !== 'running') assertTransition('rollout group', ROLLOUT_GROUP_TRANSITIONS, group.status, 'running');
  await writeStatus(db, group, 'running', reason, false);
  await keepChainOwner(db, group, 'running');
  const row = await db
    .updateTable('rollout_groups')
    .set({ direction: 'rollback', rollback_began_at: sql<Date>`clock_timestamp()` })
    .where('id', '=', group.id)
    .returningAll()
    .executeTakeFirstOrThrow();
  await report(db, row, 'group_rollback_initiated', reason, actor, group.status);
  return row;
}

/** Uses the database clock, because rules compare these times with the timestamps of controls. */
function writeStatus(
  db: Db,
  group: GroupRow,
  to: RolloutGroupStatus,
  reason: Reason,
  began: boolean,
): Promise<GroupRow> {
  const now = sql<Date>`clock_timestamp()`;
  return db
    .updateTable('rollout_groups')
    .set({
      status: to,
      status_reason: reason.code,
      status_reason_params: json(reason.params),
      status_changed_at: now,
      updated_at: now,
      ...(began && { started_at: now }),
      ended_at: isEndedGroup(to) ? now : null,
    })
    .where('id', '=', group.id)
    .returningAll()
    .executeTakeFirstOrThrow();
}

async function keepChainOwner(db: Db, group: GroupRow, to: RolloutGroupStatus): Promise<void> {
  if (isEndedGroup(to)) await releaseChain(db, group.id);
  else if (isEndedGroup(group.status)) {
    await takeChain(db, group.chain_profile_id, { type: 'rollout_group', id: group.id });
  }
}

function eventOf(to: RolloutGroupStatus, began: boolean): EventKind {
  if (to === 'running') return began ? 'group_started' : 'group_resumed';
  if (to === 'pending') throw new Error('no group becomes pending');
  return `group_${to}`;
}

async function report(
  db: Db,
  { id, status, direction }: GroupRow,
  kind: EventKind,
  reason: Reason,
  actor: string,
  from: RolloutGroupStatus,
): Promise<void> {
  const data = { from, to: status, direction };
  await appendEvent(db, { kind, subjectType: 'rollout_group', subjectId: id, reason, actor, data });
}
