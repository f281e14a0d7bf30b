import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import { storeRotations } from '@hoodcloud/controlplane/nodes/node-rotations';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { checksumOf } from './rows.ts';

/** Writes the health checks that a snapshot's holds come from. A stalled one waits because its health regressed. */
export async function placeHealthHolds(
  db: Database,
  rolloutId: string,
  { stalledChecks = [], catchingUp = [], troubled = [], awaitedInRotation }: Partial<RolloutSnapshot>,
  idOf: (nodeId: string) => string,
): Promise<void> {
  for (const [waiting, { nodeId, why }] of awaitedInRotation ?? []) {
    await storeRotations(db, [
      { nodeId: idOf(waiting), state: 'in', reason: '' },
      { nodeId: idOf(nodeId), state: 'returning', reason: why },
    ]);
  }
  const checks = [
    ...stalledChecks.map(({ nodeId }) => ({
      nodeId,
      stalled_at: new Date(),
      reasons: json([reason('health_regressed')]),
    })),
    ...troubled.map(({ nodeId, regressedAt }) => ({
      nodeId,
      status: 'passed' as const,
      watch_reason: json(reason('health_regressed')),
      regressed_at: regressedAt === null ? null : new Date(regressedAt),
    })),
    ...catchingUp.map(({ nodeId, deadline }) => ({
      nodeId,
      status: 'passed' as const,
      catch_up_by: new Date(deadline),
    })),
  ];
  for (const { nodeId, ...state } of checks) {
    const of = { rollout_id: rolloutId, node_id: idOf(nodeId) };
    const row = await db
      .selectFrom('rollout_nodes')
      .select('id')
      .where(({ and }) => and(of))
      .executeTakeFirstOrThrow();
    await db
      .insertInto('health_validations')
      .values({
        ...of,
        ...state,
        rollout_node_id: row.id,
        attempt_id: attemptId(rolloutId, of.node_id, 1),
        workflow_id: 'w',
        binary_name: 'cometbft',
        expected_checksum: checksumOf('b'),
        health_wait_ms: 1000,
        since: new Date(),
      })
      .execute();
  }
}
