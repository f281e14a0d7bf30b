import type { EventKind } from '@hoodcloud/contracts/common/event-kinds';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import {
  isEndedRollout,
  ROLLOUT_TRANSITIONS,
  type RolloutDirection,
  type RolloutStatus,
} from '@hoodcloud/domain/state/rollout-status';
import { assertTransition } from '@hoodcloud/domain/state/transition';
import { sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import { wakeGroup, wakeRollout } from '../../temporal/temporal-outbox.ts';
import { releaseChain } from './chain-owner.ts';
import { followersOf } from './rollout-row.ts';

export interface RolloutTransition {
  readonly rolloutId: string;
  readonly from: RolloutStatus;
  readonly to: RolloutStatus;
  readonly reason: Reason;
  readonly actor: string;
  /** Set when a rollback starts, which reopens the rollout with direction `rollback`. */
  readonly direction?: RolloutDirection;
}

/**
 * The only writer of `rollouts.status`: validates the transition, updates the row if its status is still `from`,
 * maintains `active_chains` and appends the event, all in the caller's transaction.
 * @returns false when the status is no longer `from`; nothing is written then
 * @throws IllegalTransitionError; a unique violation when another rollout owns the chain
 */
export async function transitionRollout(db: Db, change: RolloutTransition): Promise<boolean> {
  assertTransition('rollout', ROLLOUT_TRANSITIONS, change.from, change.to);
  // Use the database clock, because rules compare these times with the timestamps of controls.
  const now = sql<Date>`clock_timestamp()`;
  const row = await db
    .updateTable('rollouts')
    .set({
      status: change.to,
      status_reason: change.reason.code,
      status_reason_params: json(change.reason.params),
      status_changed_at: now,
      updated_at: now,
      ...(change.direction && { direction: change.direction }),
      ...(change.from === 'pending' && change.to === 'running' && { started_at: now }),
      ...(isEndedRollout(change.to) && { yielded: false }),
      ended_at: isEndedRollout(change.to) ? now : null,
    })
    .where('id', '=', change.rolloutId)
    .where('status', '=', change.from)
    .returning(['id', 'chain_profile_id', 'group_id', 'leader_id', 'direction'])
    .executeTakeFirst();
  if (!row) return false;
  // A component's chain is owned by its group, which is woken on every change.
  if (row.group_id === null) await keepChainOwner(db, row.chain_profile_id, change);
  else await wakeGroup(db, row.group_id);
  await appendEvent(db, {
    kind: eventKind(change),
    ...rolloutSubject(row.id),
    reason: change.reason,
    actor: change.actor,
    data: { from: change.from, to: change.to, direction: row.direction },
  });
  for (const follower of await followersOf(db, row)) {
    await transitionRollout(db, { ...change, rolloutId: follower.id });
    await wakeRollout(db, follower.id);
  }
  return true;
}

/** A rollout claims its chain when it reopens and releases it when it finishes. */
async function keepChainOwner(db: Db, chainProfileId: string, change: RolloutTransition): Promise<void> {
  if (isEndedRollout(change.to)) {
    await releaseChain(db, change.rolloutId);
  } else if (isEndedRollout(change.from)) {
    await db
      .insertInto('active_chains')
      .values({ chain_profile_id: chainProfileId, owner_type: 'rollout', owner_id: change.rolloutId })
      .execute();
  }
}

function eventKind({ from, to, direction }: RolloutTransition): EventKind {
  if (to === 'pending') throw new Error('no rollout becomes pending');
  if (to === 'rolled_back') return 'rollback_completed';
  if (to !== 'running') return `rollout_${to}`;
  if (direction === 'rollback') return 'rollback_initiated';
  return from === 'pending' ? 'rollout_started' : 'rollout_resumed';
}
