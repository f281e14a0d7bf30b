import { type CommandResult, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import type { Db } from '../../db/database.ts';
import { resolveIncidentOf } from '../../incidents/incident-service.ts';
import { writeRolledOutVersions } from '../../nodes/rolled-out-version.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import { hasFailedWithRelease } from '../store/request-rollbacks.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRollout, lockRolloutNode } from '../store/rollout-row.ts';
import { versionOf } from './update-binary-version.ts';

const ACTOR = 'system:agent';

/**
 * Records a rollback that an operator ran on the host, in each rollout whose upgrade it has undone. An
 * upgrade that is still being checked ends through its health check instead.
 * @returns false if the result is about something else, or was recorded before
 */
export async function noteLocalRollback(tx: Db, nodeId: string, result: CommandResult): Promise<boolean> {
  if (result.outcome !== Outcome.COMPLETED || result.locallyUndoneAttemptId === '') return false;
  const undone = await undoneRollouts(tx, nodeId, result);
  for (const rolloutId of undone) {
    const rollout = await lockRollout(tx, rolloutId);
    const row = await lockRolloutNode(tx, { rolloutId, nodeId });
    if (row?.status !== 'succeeded' && row?.status !== 'failed') continue;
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
      from: row.status,
      to: 'rolled_back',
      phase: 'ROLLED_BACK',
      reason: reason('rolled_back_on_host'),
      actor: ACTOR,
      facts: { requested_attempt: row.attempt_count, offered_at: null }, // withdraws a requested rollback
    });
    if (row.status === 'failed') {
      const attemptId = attemptIdOf({ rolloutId, nodeId, attempt: row.attempt_count });
      await resolveIncidentOf(tx, attemptId, { actor: ACTOR, reason: 'the node was rolled back on its host' });
    }
    await wakeRollout(tx, rolloutId);
  }
  return undone.length > 0;
}

/** The rollout of the attempt, then those that have upgraded the same component since. */
async function undoneRollouts(tx: Db, nodeId: string, result: CommandResult): Promise<string[]> {
  const { locallyUndoneAttemptId: attemptId, installedChecksum } = result;
  const ofRow = sql`mine.rollout_id || '.' || mine.node_id || '.'`;
  const { rows } = await sql<{ id: string }>`
    select other.id
      from rollout_nodes mine join rollouts own on own.id = mine.rollout_id
      join rollout_nodes since on since.node_id = mine.node_id and since.started_at >= mine.started_at
      join rollouts other on other.id = since.rollout_id and other.binary_name = own.binary_name
     where mine.node_id = ${nodeId}
       and (mine.status = 'succeeded' or ${hasFailedWithRelease('mine')})
       and (since.status = 'succeeded' or ${hasFailedWithRelease('since')})
       -- After a failed rollback, the upgrade is no longer the latest attempt.
       and case when mine.status = 'failed' and mine.attempt_direction = 'rollback'
                then starts_with(${attemptId}, ${ofRow}) and mine.previous_installed_checksum = ${installedChecksum}
                else ${ofRow} || mine.attempt_count = ${attemptId} end
     order by since.started_at`.execute(tx);
  return rows.map(({ id }) => id);
}
