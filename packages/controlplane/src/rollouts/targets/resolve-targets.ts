import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { planBatches } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { sql } from 'kysely';
import { type Database, type Db, databaseNow } from '../../db/database.ts';
import { storedBatchOrder } from '../store/batch-order-of.ts';
import { settleFollowers } from '../store/follower-rows.ts';
import { skipNodes } from '../store/rollout-node-transition.ts';
import { lockRollout, noteTargetsResolved } from '../store/rollout-row.ts';
import { insertRows } from '../store/target-rows.ts';
import { evaluateAllTargets, type TargetSources } from './evaluate-targets.ts';
import { selectHostComponents } from './select-host-components.ts';

const MANY_ROWS = 500;

/**
 * Spec `ResolveRolloutTargets`: writes one row per node with its batch, and marks ineligible nodes `skipped` with a
 * reason. Idempotent.
 */
export async function resolveTargets(db: Database, sources: TargetSources, rolloutId: string): Promise<void> {
  await db.transaction().execute((tx) => resolveTargetsIn(tx, sources, rolloutId));
}

/** `resolveTargets` in the caller's transaction. */
export async function resolveTargetsIn(tx: Db, sources: TargetSources, rolloutId: string): Promise<void> {
  const rollout = await lockRollout(tx, rolloutId);
  if (rollout.targets_resolved_at !== null) return;
  const now = await databaseNow(tx);
  const evaluated = await evaluateAllTargets(tx, sources, rollout, now);
  const eligible = evaluated.filter(({ eligibility }) => eligibility.kind === 'eligible').map(({ facts }) => facts);
  const order = storedBatchOrder(rollout.batch_order);
  const batches = planBatches({
    strategy: rollout.strategy,
    batchSize: rollout.batch_size,
    canarySize: rollout.canary_size,
    seed: rollout.id,
    nodes: eligible.map(({ nodeId }) => nodeId),
    order,
    nodeTypes: nodeTypesOf(rollout),
    facts: new Map(eligible.map((facts) => [facts.nodeId, facts])),
  });
  const nodeIds = evaluated.map(({ facts }) => facts.nodeId);
  await insertRows(tx, rollout, nodeIds, batches);
  if (evaluated.length >= MANY_ROWS) await analyzeTables(tx);
  const skipped = evaluated.flatMap(({ facts, eligibility }) =>
    eligibility.kind === 'skipped' ? [[facts.nodeId, eligibility.reason] as const] : [],
  );
  await skipNodes(tx, rolloutId, new Map(skipped));
  await selectHostComponents(tx, sources, rollout, nodeIds);
  await settleFollowers(tx, rollout);
  await noteTargetsResolved(tx, rolloutId, evaluated.length, new Date(now));
}

/**
 * Postgres assumes that a rollout missing from its statistics has few rows, and may scan all of them to find one.
 * Autovacuum refreshes the statistics only after a tenth of the table has changed.
 */
async function analyzeTables(db: Db): Promise<void> {
  await sql`analyze (skip_locked) rollout_nodes (rollout_id, batch_index, status, attempt_count)`.execute(db);
}
