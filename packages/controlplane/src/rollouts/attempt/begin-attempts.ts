import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { artifactFor, type TargetArtifact } from '@hoodcloud/domain/release/target-artifact';
import { sql } from 'kysely';
import pg from 'pg';
import { type Db, json } from '../../db/database.ts';
import { selectArtifactKind, targetArtifacts } from '../release/target-artifacts.ts';
import { transitionRolloutNodes } from '../store/rollout-node-transition.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';
import { refreshPreviousVersions } from '../store/target-rows.ts';
import { groupsOf } from './shared-step.ts';

/** What the attempts that begin together have in common. */
interface Beginning extends Pick<RolloutNodeRow, 'status' | 'attempt_direction'> {
  readonly reason: Reason;
  /** They begin without their workflows. */
  readonly awaitsWorkflow: boolean;
  /** For a follower: the leader's attempt that they are part of. */
  readonly leaderAttempt?: number;
}

/**
 * Moves locked rows to `in_progress` with their next attempt, in two updates for each artifact. An upgrade records the
 * artifact for the node's platform and the version to return to. Without an artifact the attempt then fails.
 * @throws a unique violation of `one_change_per_node` when another rollout has an attempt in progress on a node
 */
export async function beginAttempts(
  tx: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
  { status, attempt_direction: direction, reason, awaitsWorkflow, leaderAttempt }: Beginning,
): Promise<void> {
  const attempt = sql<number>`greatest(requested_attempt, attempt_count + 1)`;
  const groups = direction === 'upgrade' ? await byArtifact(tx, rollout, nodeIds) : new Map([[null, nodeIds]]);
  for (const [artifact, ids] of groups) {
    // A follower's was recorded before its host changed, since an earlier component may have replaced the same file.
    if (artifact && leaderAttempt === undefined) await refreshPreviousVersions(tx, rollout, ids, artifact.checksum);
    const facts = {
      ...(artifact && { target_artifact: json(artifact) }),
      ...(leaderAttempt !== undefined && { leader_attempt: leaderAttempt, attempt_direction: direction }),
      attempt_count: attempt,
      requested_attempt: attempt,
      left_stopped: false,
      downtime_ms: null,
      installed_checksum: null,
      running_checksum: null,
      awaits_workflow: awaitsWorkflow,
      workflow_offered_at: null,
    };
    await transitionRolloutNodes(
      tx,
      { rolloutId: rollout.id, from: status, to: 'in_progress', phase: 'PREPARING', actor: 'system:rollout', facts },
      new Map(ids.map((nodeId) => [nodeId, reason])),
    );
  }
}

async function byArtifact(
  tx: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
): Promise<Map<TargetArtifact | null, readonly string[]>> {
  const nodes = await tx
    .selectFrom('nodes as n')
    .select(['id', 'platform', selectArtifactKind(rollout.binary_name)])
    .where('id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .execute();
  const targets = targetArtifacts(rollout);
  const chosen = nodes.map((node) => ({ id: node.id, artifact: artifactFor(targets, node) }));
  const groups = groupsOf(chosen, ({ artifact }) => artifact);
  return new Map(groups.map((alike) => [alike[0].artifact, alike.map(({ id }) => id)]));
}

/** Whether Postgres refused a second attempt in progress on a node. */
export function isNodeTaken(error: unknown): boolean {
  return error instanceof pg.DatabaseError && error.code === '23505' && error.constraint === 'one_change_per_node';
}
