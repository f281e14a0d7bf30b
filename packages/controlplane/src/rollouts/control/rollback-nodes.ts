import type { CheckpointView } from '@hoodcloud/contracts/http/checkpoints';
import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { type RollbackRisk, rollbackRisk } from '@hoodcloud/domain/release/rollback-risk';
import { rollbackOrder } from '@hoodcloud/domain/rollout/decide/decide-rollback';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import type { NodeUpgradeStatus } from '@hoodcloud/domain/state/node-upgrade-status';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import { type Db, databaseNow } from '../../db/database.ts';
import { isOnline } from '../../nodes/liveness.ts';
import { isWholeChain } from '../../nodes/whole-chain.ts';
import { forkHeightOf } from '../release/release-spec.ts';
import { checkpointPolicyOf, leavesOneWayData } from '../release/rollout-checkpoints.ts';
import { loadCommandSettings } from '../release/upgrade-command.ts';
import type { ChainFiles } from '../snapshot/chain-facts.ts';
import { CHANGED_BY } from '../store/newer-rollouts.ts';
import { hasFailedWithRelease, writeRestores } from '../store/request-rollbacks.ts';
import { ControlRefusedError } from '../store/rollout-errors.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

interface NodeRow {
  readonly id: string;
  readonly nodeId: string;
  readonly name: string;
  readonly nodeType: string;
  readonly status: NodeUpgradeStatus;
  readonly direction: RolloutDirection;
  readonly attempts: number;
  readonly durationMs: number | null;
  readonly previousVersion: string | null;
  readonly capabilities: readonly string[];
  readonly lastHeartbeatAt: Date | null;
  readonly checkpoints: readonly CheckpointView[] | null;
  /** A newer rollout that keeps the node from being rolled back. */
  readonly changedBy: string | null;
}

/** A node that has a rollout's release, or may soon have it. */
export interface RollbackNode extends NodeRow, RollbackRisk {
  readonly online: boolean;
}

/** The nodes that a rollback concerns, in its order. */
export async function loadRollbackNodes(
  db: Db,
  chains: ChainFiles,
  rollout: RolloutRow,
  keepData = false,
): Promise<RollbackNode[]> {
  const { rows } = await sql<NodeRow>`
    select mine.id, mine.node_id as "nodeId", n.name, mine.status, mine.attempt_count as attempts,
           n.node_type as "nodeType", mine.duration_ms as "durationMs", mine.previous_version as "previousVersion",
           n.agent_capabilities as capabilities, n.last_heartbeat_at as "lastHeartbeatAt", own.checkpoints,
           mine.attempt_direction as direction, ${CHANGED_BY} as "changedBy"
      from rollout_nodes mine join nodes n on n.id = mine.node_id
      left join node_components own on own.node_id = n.id and own.binary_name = ${rollout.binary_name}
     where mine.rollout_id = ${rollout.id} and (mine.rollout_id = any(mine.host_rollout_ids)) is not false
       and (mine.status in ('succeeded', 'in_progress', 'validating') or mine.status_reason = 'outcome_unknown'
            or ${hasFailedWithRelease('mine')})`.execute(db);
  const { preset = null } = await loadCommandSettings(chains, rollout);
  const now = new Date(await databaseNow(db));
  const restored = rows.filter((row) => row.changedBy === null && checkpointOf(rollout, row, now));
  const restoresWholeChain = await isWholeChain(
    db,
    rollout,
    restored.map(({ nodeId }) => nodeId),
  );
  return rows
    .map((row) => ({
      ...row,
      online: isOnline(row.lastHeartbeatAt, now),
      ...rollbackRisk({
        migrationType: rollout.migration_type,
        damagesData: Boolean(checkpointPolicyOf(rollout, preset, row.previousVersion)?.damageStatedBy),
        isOneWay: leavesOneWayData(rollout, preset, row.previousVersion),
        restoresWholeChain,
        checkpointAt: checkpointOf(rollout, row, now)?.taken_at ?? null,
        keepData,
        forkHeight: forkHeightOf(rollout),
      }),
    }))
    .sort(rollbackOrder);
}

function checkpointOf(
  { id }: RolloutRow,
  { nodeId, attempts, status, checkpoints }: NodeRow,
  now: Date,
): CheckpointView | undefined {
  const all = Array.from({ length: attempts }, (_, index) => attemptId(id, nodeId, index + 1));
  // After a failed rollback, the upgrade is no longer the latest attempt.
  const upgrades = status === 'failed' ? all : all.slice(-1);
  return checkpoints?.find(({ attempt_id, expires_at }) => upgrades.includes(attempt_id) && new Date(expires_at) > now);
}

/** Whether a request for the whole rollout covers the node. One that has failed needs a retry or a repair. */
export function isCovered({ changedBy, status }: RollbackNode): boolean {
  return changedBy === null && status !== 'failed';
}

/**
 * Checks a rollback against the risk to each node's data, and records what was accepted.
 * @param nodeId the node whose rollback is retried; omitted for the whole rollout
 * @throws ControlRefusedError while a risk is not acknowledged
 */
export async function acceptRollbackRisk(
  tx: Db,
  chains: ChainFiles,
  rollout: RolloutRow,
  { acknowledge_state_risk: acknowledged, keep_data: keepData }: RollbackRequest = {},
  nodeId?: string,
): Promise<void> {
  const all = await loadRollbackNodes(tx, chains, rollout, keepData);
  const nodes = all.filter((node) => (nodeId === undefined ? isCovered(node) : node.nodeId === nodeId));
  // A plain retry repeats what was accepted for the node's last rollback.
  const isRepeated = nodeId !== undefined && nodes.every(({ direction }) => direction === 'rollback');
  if (isRepeated && !acknowledged && !keepData) return;
  const message = riskToAcknowledge(rollout, nodes);
  if (message === null || acknowledged) return writeRestores(tx, nodes);
  throw new ControlRefusedError(nodeId === undefined ? 'rollback' : 'retry', {
    code: 'state_risk_not_acknowledged',
    message,
  });
}

/** What a person must accept before these nodes are rolled back; null if nothing. */
export function riskToAcknowledge(rollout: RolloutRow, nodes: readonly RollbackNode[]): string | null {
  const risky = nodes.filter(({ needsAcknowledgement }) => needsAcknowledgement);
  const worst = risky.find(({ risk }) => risk !== 'checkpoint') ?? risky[0];
  if (worst === undefined) return null;
  const height = forkHeightOf(rollout);
  const what = height === null ? 'migrates the chain data of' : `was installed for the fork at height ${height} on`;
  return [
    `${rollout.binary_name} ${rollout.target_version} ${what} ${namesText(risky.map(({ name }) => name))}.`,
    `On ${worst.name}: ${worst.message}`,
    'To roll back anyway, set acknowledge_state_risk (--acknowledge-state-risk).',
    ...(rollout.recovery_plan === null ? [] : [`Recovery plan: ${rollout.recovery_plan.trim()}`]),
  ].join(' ');
}
