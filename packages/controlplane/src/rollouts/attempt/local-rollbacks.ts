import { type CommandResult, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { writeRolledOutVersions } from '../../nodes/rolled-out-version.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRollout, lockRolloutNode } from '../store/rollout-row.ts';
import { versionOf } from './update-binary-version.ts';

/**
 * Records a rollback that an operator ran on the host, in each rollout whose successful upgrade it has undone. An
 * upgrade that is still being checked ends through its health check instead.
 * @returns false if the result is about something else, or was recorded before
 */
export async function noteLocalRollback(tx: Db, nodeId: string, result: CommandResult): Promise<boolean> {
  if (result.outcome !== Outcome.COMPLETED || result.locallyUndoneAttemptId === '') return false;
  const undone = await undoneRollouts(tx, nodeId, result.locallyUndoneAttemptId);
  for (const rolloutId of undone) {
    const rollout = await lockRollout(tx, rolloutId);
    const row = await lockRolloutNode(tx, { rolloutId, nodeId });
    if (row?.status !== 'succeeded') continue;
    if (rolloutId === undone[0]) {
      const previous_checksum = row.previous_checksum ?? result.installedChecksum;
      const back = { ...row, previous_checksum, attempt_direction: 'rollback' } as const;
      await writeRolledOutVersions(tx, [versionOf(rollout, { row: back, result })]);
    }
    // Components that move host by host share one attempt, which must still roll back the others.
    if (rollout.leader_id !== null) continue;
    await transitionRolloutNode(tx, {
      rolloutId,
      nodeId,
      from: 'succeeded',
      to: 'rolled_back',
      phase: 'ROLLED_BACK',
      reason: reason('rolled_back_on_host'),
      actor: 'system:agent',
      facts: { requested_attempt: row.attempt_count, offered_at: null }, // withdraws a requested rollback
    });
    await wakeRollout(tx, rolloutId);
  }
  return undone.length > 0;
}

/** The rollout of the attempt, then those that have upgraded the same component since. */
async function undoneRollouts(tx: Db, nodeId: string, attemptId: string): Promise<string[]> {
  const { rows } = await sql<{ id: string }>`
    select other.id
      from rollout_nodes mine join rollouts own on own.id = mine.rollout_id
      join rollout_nodes since on since.node_id = mine.node_id and since.started_at >= mine.started_at
      join rollouts other on other.id = since.rollout_id and other.binary_name = own.binary_name
     where mine.node_id = ${nodeId} and mine.status = 'succeeded' and since.status = 'succeeded'
       and mine.rollout_id || '.' || mine.node_id || '.' || mine.attempt_count = ${attemptId}
     order by since.started_at`.execute(tx);
  return rows.map(({ id }) => id);
}
