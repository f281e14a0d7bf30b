import { DataRestore } from '@hoodcloud/contracts/wire/agent-v1';
import { withAttemptId } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { DEFAULT_CHECKPOINT_MS } from '@hoodcloud/domain/plan/checkpoint-policy';
import { type AgentOperation, attemptId } from '@hoodcloud/domain/state/agent-operation';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { confirmationRunsSteps, rollbackHooks, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { sql } from 'kysely';
import { insertCommands, type QueuedCommand } from '../../commands/command-store.ts';
import type { Db } from '../../db/database.ts';
import { PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import { nodeWorkflowId } from '../../workflows/workflow-ids.ts';
import { type AttemptChanges, changesToRevert } from '../release/rollback-configs.ts';
import { checkpointPolicyOf } from '../release/rollout-checkpoints.ts';
import { storedHooks } from '../release/rollout-hooks.ts';
import { commandBudgetMs, loadCommandSettings, upgradePayload } from '../release/upgrade-command.ts';
import { loadForksOfNodes } from '../snapshot/load-fork-positions.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { loadIfDown } from './if-down.ts';

const RESTORE_ON_WIRE = {
  required: DataRestore.REQUIRED,
  if_possible: DataRestore.IF_POSSIBLE,
  never: DataRestore.NEVER,
} as const;

/** The columns of a node's row that its command is written from. */
export const COMMAND_COLUMNS = [
  'id',
  'node_id',
  'status',
  'attempt_count',
  'attempt_direction',
  'rollback_restore',
  'target_artifact',
  'previous_version',
  'previous_binary_url',
  'previous_checksum',
  'previous_artifact_member',
  'previous_artifact_contents',
  'previous_installed_checksum',
] as const;
type CommandRow = Pick<RolloutNodeRow, (typeof COMMAND_COLUMNS)[number]>;
const PAYLOAD_COLUMNS = COMMAND_COLUMNS.filter((column) => column !== 'id' && column !== 'node_id');

/** A confirmation is awaited only if it may run hooks. */
export function isAwaited(operation: AgentOperation, rollout: RolloutRow, row: CommandRow): boolean {
  if (operation !== 'CONFIRM') return false;
  const hooks = storedHooks(rollout);
  return confirmationRunsSteps(row.attempt_direction === 'upgrade' ? hooks : rollbackHooks(hooks, AGENT_CAPABILITIES));
}

/**
 * Writes a command for the latest attempt of each locked row; the insert notifies the gateways. No workflow waits for
 * a command that is written after its attempt has ended.
 */
export async function writeCommands(
  tx: Db,
  sources: TargetSources,
  operation: AgentOperation,
  rollout: RolloutRow,
  rows: readonly CommandRow[],
): Promise<QueuedCommand[]> {
  const nodeIds = rows.map(({ node_id }) => node_id);
  const settings = await loadCommandSettings(sources.chains, rollout);
  // Undo and confirmation use the host's own record.
  const changes = operation === 'UPGRADE' ? await changesFor(tx, sources, rollout, rows) : null;
  const lastWritten = await lastWrittenChecksums(tx, nodeIds, rollout.binary_name);
  const forks = await loadForksOfNodes(tx, rollout, nodeIds);
  const ifDown = operation === 'UPGRADE' ? await loadIfDown(tx, rollout, nodeIds) : null;
  const hooks = await hooksOfRollbacks(tx, rollout, rows);
  // The payloads of most nodes differ only in the attempt's id, and building one takes longer than storing it.
  const built = new Map<string, Buffer>();
  const commands = rows.map((row) => {
    const { node_id: nodeId } = row;
    const attempt = attemptId(rollout.id, nodeId, row.attempt_count);
    const own = {
      ...(row.attempt_direction === 'rollback' &&
        row.rollback_restore !== null && { restoreData: RESTORE_ON_WIRE[row.rollback_restore] }),
      ...(changes?.get(nodeId) ?? { configs: [] }),
      lastWritten: lastWritten.get(nodeId) ?? {},
      rollbackHooks: hooks.get(nodeId) ?? [],
      ...(ifDown && { ifDown: ifDown(row) }),
      fork: forks.get(nodeId) ?? null,
    };
    const key = own.configs.length > 0 ? nodeId : JSON.stringify([own, PAYLOAD_COLUMNS.map((column) => row[column])]);
    const alike = built.get(key) ?? upgradePayload({ attemptId: '', operation, rollout, row, ...settings, ...own });
    built.set(key, alike);
    const payload = withAttemptId(attempt, alike);
    return {
      nodeId,
      rolloutNodeId: row.id,
      attemptId: attempt,
      payload: (sources.payloads ?? PLAIN_PAYLOADS).seal(payload),
      workflowId: nodeWorkflowId(rollout.leader_id ?? rollout.id, nodeId),
      isWaitedFor: operation === 'CONFIRM' ? isAwaited(operation, rollout, row) : isInFlight(row.status),
    };
  });
  const seconds = settings.runtime?.budgets.checkpoint_seconds;
  // Saving before the stop, saving after it, and restoring.
  const checkpointMs = checkpointPolicyOf(rollout, settings.preset ?? null, null, forks.size > 0)
    ? 3 * (seconds === undefined ? DEFAULT_CHECKPOINT_MS : Math.ceil(1000 * seconds))
    : 0;
  const budgetMs = commandBudgetMs(operation, settings.runtime, storedHooks(rollout)) + checkpointMs;
  return insertCommands(tx, { rolloutId: rollout.id, operation, budgetMs }, commands);
}

/** By node id, for the rows that are rolled back. */
async function hooksOfRollbacks(
  tx: Db,
  rollout: RolloutRow,
  rows: readonly CommandRow[],
): Promise<Map<string, VendorHook[]>> {
  const hooks = storedHooks(rollout);
  const ids = rows.filter((row) => row.attempt_direction === 'rollback').map(({ node_id }) => node_id);
  if (ids.length === 0 || hooks.length === 0) return new Map();
  const nodes = await tx
    .selectFrom('nodes')
    .select(['id', 'agent_capabilities'])
    .where('id', '=', sql<string>`any(${ids}::uuid[])`)
    .execute();
  return new Map(nodes.map((node) => [node.id, rollbackHooks(hooks, node.agent_capabilities)]));
}

/** By node id: the configs that an upgrade writes or a rollback restores. */
async function changesFor(
  tx: Db,
  sources: TargetSources,
  rollout: RolloutRow,
  rows: readonly CommandRow[],
): Promise<Map<string, AttemptChanges>> {
  const changes = new Map<string, AttemptChanges>();
  const upgraded: string[] = [];
  for (const row of rows) {
    if (row.attempt_direction === 'upgrade') upgraded.push(row.node_id);
    else changes.set(row.node_id, await changesToRevert(tx, sources.payloads ?? PLAIN_PAYLOADS, row));
  }
  if (upgraded.length === 0) return changes;
  for (const [nodeId, rendered] of await sources.renderConfigs(tx, rollout, upgraded)) {
    changes.set(nodeId, { configs: rendered.map(({ path, content }) => ({ path, content })), undoesAttemptId: null });
  }
  return changes;
}

/** By node id and path: the `sha256:<hex>` of the file that a rollout last wrote. */
export async function lastWrittenChecksums(
  db: Db,
  nodeIds: readonly string[],
  binaryName: string,
): Promise<Map<string, Record<string, string>>> {
  const rows = await db
    .selectFrom('node_config_state')
    .select(['node_id', 'config_hashes'])
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .where('binary_name', '=', binaryName)
    .execute();
  return new Map(rows.map((row) => [row.node_id, (row.config_hashes ?? {}) as Record<string, string>]));
}
