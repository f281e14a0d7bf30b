import { reason } from '@hoodcloud/domain/reasons/reasons';
import { selectStagedStarts } from '@hoodcloud/domain/rollout/decide/attempt-start';
import { decideNext } from '@hoodcloud/domain/rollout/decide/decide-next';
import type { RolloutDecision } from '@hoodcloud/domain/rollout/snapshot/rollout-decision';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { type Db, databaseNow } from '../../db/database.ts';
import { enterMaintenance } from '../../nodes/node-transition.ts';
import { DECISION, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { evaluateTargets, type TargetSources } from '../targets/evaluate-targets.ts';
import { beginAttempts, isNodeTaken } from './begin-attempts.ts';
import { skipReasonOf } from './pre-check-node.ts';
import { lockLimits } from './reserve-start.ts';
import { COMMAND_COLUMNS, writeCommands } from './write-commands.ts';

/** Bounds a transaction, which controls wait for. The next evaluation follows at once and starts the next nodes. */
const MOST_NODES = 10_000;
/** Rendering takes time, and every command holds its files. */
const MOST_NODES_WITH_CONFIGS = 1_000;

interface Evaluation {
  /** Locked. */
  readonly rollout: RolloutRow;
  readonly snapshot: RolloutSnapshot;
  readonly decision: RolloutDecision;
  readonly now: number;
}

/**
 * Does the first steps of `UpgradeNodeWorkflow` for all staged nodes that may start: begins the attempts, enters
 * maintenance and writes the commands. Each workflow later finds these steps done.
 *
 * A node that needs anything else, such as a skip, is left to its own workflow. So are all of them if one has a config
 * that cannot be rendered or was just taken by another operation.
 * @returns the ids of the nodes that were commanded
 */
export async function startStaged(tx: Db, sources: TargetSources, evaluation: Evaluation): Promise<Set<string>> {
  const { rollout, snapshot, now } = evaluation;
  const chosen = await reserveStaged(tx, sources, evaluation);
  if (chosen.length === 0) return new Set();
  await sql`savepoint start_staged`.execute(tx);
  try {
    const eligibility = await evaluateTargets(tx, sources, rollout, chosen, now);
    const rows = snapshot.nodes.filter(({ nodeId, stageState = null }) => {
      return eligibility.has(nodeId) && skipReasonOf(eligibility.get(nodeId), { stageState }) === null;
    });
    const nodeIds = rows.map(({ nodeId }) => nodeId);
    if (rows[0] && (await command(tx, sources, rollout, nodeIds, rows[0].batchIndex))) return new Set(nodeIds);
  } catch (error) {
    if (!(error instanceof DomainError || isNodeTaken(error))) throw error;
  }
  await sql`rollback to savepoint start_staged`.execute(tx);
  return new Set();
}

/** The nodes that may start. If they count against a limit, the gates are evaluated again under its lock. */
async function reserveStaged(tx: Db, { chains }: TargetSources, evaluation: Evaluation): Promise<string[]> {
  const { rollout, snapshot, decision } = evaluation;
  const hasConfigs = Array.isArray(rollout.config_changes) && rollout.config_changes.length > 0;
  const most = hasConfigs ? MOST_NODES_WITH_CONFIGS : MOST_NODES;
  const chosen = selectStagedStarts(snapshot, decision, evaluation.now, most);
  const limits = chosen.length === 0 ? 'none' : await lockLimits(tx, chains, chosen);
  if (limits === 'none') return chosen;
  const now = await databaseNow(tx);
  const fresh = limits === 'locked' && (await loadRolloutSnapshot(tx, rollout.id, chains, new Date(now), DECISION));
  if (!fresh) return [];
  const covered = new Set(chosen);
  return selectStagedStarts(fresh, decideNext(fresh, now), now, most).filter((nodeId) => covered.has(nodeId));
}

/** @returns false when a node is no longer available */
async function command(
  tx: Db,
  sources: TargetSources,
  rollout: RolloutRow,
  nodeIds: readonly string[],
  batch: number,
): Promise<boolean> {
  const why = reason('batch_started', { batch });
  const first = { status: 'pending', attempt_direction: 'upgrade' } as const;
  await beginAttempts(tx, rollout, nodeIds, { ...first, reason: why, awaitsWorkflow: true });
  // The update has locked them.
  const rows = await tx
    .selectFrom('rollout_nodes')
    .select(COMMAND_COLUMNS)
    .where('rollout_id', '=', rollout.id)
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .orderBy('node_id')
    .execute();
  if (rows.some(({ status }) => status !== 'in_progress')) return false;
  await writeCommands(tx, sources, 'UPGRADE', rollout, rows);
  // Last, because heartbeats wait for the nodes' rows from here to the commit.
  return enterMaintenance(
    tx,
    { rolloutId: rollout.id, actor: 'system:rollout' },
    new Map(nodeIds.map((id) => [id, why])),
  );
}
