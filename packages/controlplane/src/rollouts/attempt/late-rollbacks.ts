import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { sql } from 'kysely';
import { findCommand, resultOf } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { markResultsTaken } from '../../commands/command-store.ts';
import type { Database, Db } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { resolveIncidentOf } from '../../incidents/incident-service.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRolloutNode, type RolloutNodeRow } from '../store/rollout-row.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { evaluateAttemptEnd } from './attempt-end.ts';
import { readRollout } from './latest-attempts.ts';
import { loadEvidence, recordPreviousVersion } from './mark-node-failed.ts';
import { oldVersionCannotRun } from './one-way.ts';
import { writeCommands } from './write-commands.ts';

const ACTOR = 'system:late-rollbacks';

interface News extends AttemptRef {
  readonly commandId: string;
  readonly attemptId: string;
}

/** Records rollbacks that failed and were finished later, by the agent once its disk was writable or by an operator. */
export function lateRollbacks(db: Database, sources: TargetSources): Reconciler {
  return {
    name: 'late-rollbacks',
    intervalMs: 2_000,
    run: () => takeLateRollbacks(db, sources),
  };
}

/** @returns how many results were read */
export async function takeLateRollbacks(db: Database, sources: TargetSources): Promise<number> {
  const { rows } = await sql<News>`
    select c.id as "commandId", c.attempt_id as "attemptId", r.rollout_id as "rolloutId", r.node_id as "nodeId",
           r.attempt_count as attempt
      from agent_commands c join rollout_nodes r on r.id = c.rollout_node_id
     where c.result_taken_at is null and c.ended_at is not null and r.status not in ('in_progress', 'validating')
       and ((c.outcome = 'failed_rollback' and c.late_result is not null)
            or (c.operation = 'COMPENSATE' and c.heartbeat_timeout_ms is null))`.execute(db);
  for (const { commandId, attemptId, ...ref } of rows) {
    await db.transaction().execute(async (tx) => {
      const row = await lockRolloutNode(tx, ref);
      if (!row || isInFlight(row.status)) return;
      await markResultsTaken(tx, [commandId]);
      const isCurrent = row.attempt_count === ref.attempt && attemptIdOf(ref) === attemptId;
      // After a failed rollback of a rollout, an undo leaves the version that the operator wanted to remove.
      const isStuck = row.upgrade_phase === 'FAILED_ROLLBACK' && row.attempt_direction === 'upgrade';
      if (isCurrent && isStuck && row.status === 'failed') await takeResult(tx, sources, ref, row);
    });
  }
  return rows.length;
}

async function takeResult(tx: Db, sources: TargetSources, ref: AttemptRef, row: RolloutNodeRow): Promise<void> {
  const rollout = await readRollout(tx, ref.rolloutId);
  const evidence = await loadEvidence(tx, ref, row, null);
  const commands = [evidence.upgrade, evidence.compensate, evidence.confirmation];
  if (commands.some((command) => command?.outcome === 'rolled_back')) {
    // Retention may have removed the health check, and then only the commands say why.
    const healthFailure = evidence.healthFailure ?? evidence.compensate?.error ?? null;
    const { reason } = evaluateAttemptEnd({ ...evidence, healthFailure });
    const change = { from: 'failed', to: 'rolled_back', phase: 'ROLLED_BACK', reason, actor: ACTOR } as const;
    await transitionRolloutNode(tx, { ...ref, ...change, facts: { error_message: messageOf(reason) } });
    await recordPreviousVersion(tx, rollout, row);
    await resolveIncidentOf(tx, attemptIdOf(ref), { actor: ACTOR, reason: 'the agent has finished the rollback' });
    await wakeRollout(tx, ref.rolloutId);
    return;
  }
  // A read-only disk kept the agent from recording the failure, and after a reboot it resumed the upgrade. That version
  // has had no health check and is reported as failed, so it is undone if it can be. Otherwise its incident stays open.
  const second = resultOf({ result: (await findCommand(tx, ref, 'UPGRADE'))?.late_result });
  if (
    second?.outcome === Outcome.COMPLETED &&
    evidence.compensate === null &&
    !(await oldVersionCannotRun(tx, ref, sources.payloads))
  ) {
    await writeCommands(tx, sources, 'COMPENSATE', rollout, [row]);
  }
}
