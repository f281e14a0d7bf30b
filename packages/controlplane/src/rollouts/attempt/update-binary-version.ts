import type { CommandResult, ConfigDrift } from '@hoodcloud/contracts/wire/agent-v1';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { type RawBuilder, sql } from 'kysely';
import { findCommands, resultOf } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { type Db, inTransaction, json } from '../../db/database.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import { findValidations, insertValidations, type ValidationRow } from '../../health-checks/attempt-checks.ts';
import { type RolledOutVersion, writeRolledOutVersions } from '../../nodes/rolled-out-version.ts';
import { heartbeatTimeoutMs } from '../../temporal/heartbeat-timeout.ts';
import type { AttemptRef, NextHealthCheck } from '../../workflows/activity-types.ts';
import { nodeWorkflowId } from '../../workflows/workflow-ids.ts';
import { wantedVersion } from '../release/upgrade-command.ts';
import { transitionRolloutNodes } from '../store/rollout-node-transition.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import {
  type Attempt,
  AttemptNotUnderWayError,
  lockAttempts,
  readRollout,
  requireBegun,
  takeResults,
} from './latest-attempts.ts';
import { ROW_DECIDES_MARGIN_MS } from './node-upgrade-steps.ts';
import type { Attempts } from './shared-step.ts';

/** An attempt whose UPGRADE the agent has answered. */
interface Answered extends Attempt {
  readonly result: CommandResult;
  readonly endedAt: Date;
}

/**
 * Spec `UpdateNodeBinaryVersion`: records the version that each agent verified on its host and opens the health check,
 * unless it is skipped. Idempotent.
 * @param since when the last component of the host had changed, if several did
 */
export async function updateNodeBinaryVersion(db: Db, attempts: Attempts, since?: Date): Promise<NextHealthCheck[]> {
  return inTransaction(db, async (tx) => {
    const locked = await lockAttempts(tx, attempts);
    requireBegun(attempts.refs, locked);
    const rollout = await readRollout(tx, attempts.rolloutId);
    const commands = await findCommands(tx, attempts.refs, 'UPGRADE');
    const answered = locked.map((attempt): Answered => {
      const command = commands.get(attempt.ref.nodeId) ?? null;
      const result = resultOf(command);
      if (!command?.ended_at || !result) throw new AttemptNotUnderWayError(attempt.ref);
      return { ...attempt, result, endedAt: since ?? command.ended_at };
    });
    await takeResults(tx, attempts.refs);
    const unrecorded = answered.filter(({ row }) => row.status === 'in_progress');
    if (unrecorded.length > 0) await recordResults(tx, rollout, unrecorded);
    const checked = rollout.skip_validation ? [] : answered.filter(({ result }) => !result.leftStopped);
    const checks = await openValidations(tx, rollout, checked);
    return answered.map(({ ref, result }): NextHealthCheck => {
      const check = checks.get(ref.nodeId);
      if (!check) return { kind: 'skip', why: result.leftStopped ? 'left_stopped' : 'skip_validation' };
      return {
        kind: 'validate',
        validationId: check.id,
        scheduleToCloseMs: rollout.health_wait_ms + ROW_DECIDES_MARGIN_MS,
        heartbeatTimeoutMs: check.heartbeat_timeout_ms,
      };
    });
  });
}

async function recordResults(tx: Db, rollout: RolloutRow, answered: readonly Answered[]): Promise<void> {
  const versions = answered.map((one) => versionOf(rollout, one));
  await writeRolledOutVersions(tx, versions);
  for (const { ref, result } of answered) await reportOverwritten(tx, ref, result.configDrifts);
  const ofEach = (pick: (result: CommandResult) => unknown): RawBuilder<string | null> =>
    sql`(${json(Object.fromEntries(answered.map(({ ref, result }) => [ref.nodeId, pick(result)])))} ->> node_id::text)`;
  const facts = {
    installed_checksum: ofEach((result) => result.installedChecksum || null),
    running_checksum: ofEach((result) => result.runningChecksum || null),
    left_stopped: sql<boolean>`${ofEach((result) => result.leftStopped)}::boolean`,
    // An agent reports 0 if it has no process to measure to, as after a power cut.
    downtime_ms: sql<number>`${ofEach((result) => (result.leftStopped ? null : result.downtimeMs || null))}::bigint`,
  };
  await transitionRolloutNodes(
    tx,
    { rolloutId: rollout.id, from: 'in_progress', to: 'validating', phase: 'VERIFYING', actor: 'system:agent', facts },
    new Map(versions.map((one) => [one.node_id, reason('agent_completed', { version: one.binary_version })])),
  );
}

/** Appends an event for each file of the operator's that was overwritten, so that none is lost silently. */
async function reportOverwritten(tx: Db, ref: AttemptRef, drifts: readonly ConfigDrift[]): Promise<void> {
  for (const { path, places, firstWrite } of drifts.filter(({ overwritten }) => overwritten)) {
    await appendEvent(tx, {
      kind: 'config_drift_overwritten',
      ...nodeSubject(ref.nodeId, ref.rolloutId),
      actor: 'system:agent',
      data: { path, places, attempt_id: attemptIdOf(ref), ...(firstWrite && { first_write: true }) },
    });
  }
}

export function versionOf(rollout: RolloutRow, { row, result }: Pick<Answered, 'row' | 'result'>): RolledOutVersion {
  const wanted = wantedVersion(rollout, row);
  return {
    node_id: row.node_id,
    binary_name: rollout.binary_name,
    binary_version: wanted.version,
    binary_url: wanted.url || null,
    binary_checksum: wanted.checksum,
    artifact_member: wanted.member,
    artifact_contents: wanted.contents,
    installed_checksum: result.installedChecksum || null,
    config_hashes: result.configChecksums,
    unmanagedConfigs: result.unmanagedConfigs,
  };
}

/** @returns by node id: the checks, whether they were open already or not */
async function openValidations(
  tx: Db,
  rollout: RolloutRow,
  answered: readonly Answered[],
): Promise<Map<string, ValidationRow>> {
  const refs = answered.map(({ ref }) => ref);
  const checks = await findValidations(tx, refs);
  const missing = answered
    .filter(({ ref }) => !checks.has(ref.nodeId))
    .map(({ ref, row, result, endedAt }) => ({
      node_id: ref.nodeId,
      // A leader waits and pauses for its followers' checks, and its controls answer them.
      rollout_id: rollout.leader_id ?? rollout.id,
      rollout_node_id: row.id,
      attempt_id: attemptIdOf(ref),
      binary_name: rollout.binary_name,
      expected_checksum: result.installedChecksum,
      health_wait_ms: rollout.health_wait_ms,
      workflow_id: nodeWorkflowId(rollout.leader_id ?? rollout.id, ref.nodeId),
      // Heartbeats count only after the result was written. A node is not watched for longer, and so has no more
      // chances to fail, because its workflow was late.
      since: new Date(Math.max(endedAt.getTime(), row.workflow_offered_at?.getTime() ?? 0)),
      heartbeat_timeout_ms: heartbeatTimeoutMs(),
    }));
  for (const check of await insertValidations(tx, missing)) checks.set(check.node_id, check);
  return checks;
}
