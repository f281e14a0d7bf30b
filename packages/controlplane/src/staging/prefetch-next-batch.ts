import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { ArtifactTaker } from '@hoodcloud/domain/release/artifact-kind';
import { artifactFor } from '@hoodcloud/domain/release/target-artifact';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import { insertCommands } from '../commands/command-store.ts';
import type { Database, Db } from '../db/database.ts';
import { PLAIN_PAYLOADS } from '../db/payload-cipher.ts';
import { isOnline } from '../nodes/liveness.ts';
import { loadHolds } from '../nodes/node-holds.ts';
import { releaseSpecOf } from '../rollouts/release/release-spec.ts';
import { storedHooks } from '../rollouts/release/rollout-hooks.ts';
import { selectArtifactKind, targetArtifacts } from '../rollouts/release/target-artifacts.ts';
import { commandBudgetMs, loadCommandSettings, upgradePayload } from '../rollouts/release/upgrade-command.ts';
import { type RolloutNodeRow, type RolloutRow, shareRollout } from '../rollouts/store/rollout-row.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { STAGED_AT_ONCE } from './send-stage-commands.ts';

/**
 * Has the nodes of the next batch download and verify the release while the current batch is observed. Each node is
 * asked once and its answer changes nothing: if the prefetch fails, the node's upgrade downloads as usual.
 * @returns how many commands were sent
 */
export async function prefetchNextBatches(db: Database, sources: TargetSources, now: Date): Promise<number> {
  let sent = 0;
  for (const { id, batch } of await nextBatches(db)) {
    const nodes = await nodesToAsk(db, id, batch, now);
    if (nodes.length === 0) continue;
    sent += await db.transaction().execute(async (tx) => {
      const rollout = await shareRollout(tx, id);
      return rollout?.status === 'running' && rollout.direction === 'upgrade' ? send(tx, sources, rollout, nodes) : 0;
    });
  }
  return sent;
}

/**
 * A node that is being observed has passed every gate of the rollout, so its release may go to other hosts. A fork has
 * its own staging. A late node's row is replaced, which a command would prevent.
 */
async function nextBatches(db: Db): Promise<{ id: string; batch: number }[]> {
  const { rows } = await sql<Pick<RolloutRow, 'id' | 'release_spec'> & { batch: number }>`
    select r.id, r.release_spec, latest.batch_index + 1 as batch
      from rollouts r,
           lateral (select batch_index from rollout_nodes
                     where rollout_id = r.id and status in ('validating', 'succeeded')
                     order by batch_index desc limit 1) latest
     where r.status = 'running' and r.direction = 'upgrade' and r.strategy <> 'all_at_once' and not r.stage
       and r.start_at_height is null and r.late_nodes = 'ignore' and r.binary_name <> ${AGENT_BINARY_NAME}`.execute(db);
  return rows.filter((row) => releaseSpecOf(row).halt_config === undefined);
}

type NextNode = RolloutNodeRow & ArtifactTaker;

async function nodesToAsk(db: Db, rolloutId: string, batch: number, now: Date): Promise<NextNode[]> {
  const rows = await db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .innerJoin('rollouts as r', 'r.id', 'rn.rollout_id')
    .selectAll('rn')
    .select(['n.platform', 'n.last_heartbeat_at', selectArtifactKind(sql.ref('r.binary_name'))])
    .select(
      sql<boolean | null>`(select bool_or(ended_at is null) from agent_commands where rollout_node_id = rn.id)`.as(
        'is_downloading',
      ),
    )
    .where('rn.rollout_id', '=', rolloutId)
    .where('rn.batch_index', '=', batch)
    .where('rn.status', '=', 'pending')
    .where(sql<boolean>`(rn.rollout_id = any(rn.host_rollout_ids)) is not false`)
    .where('rn.offered_at', 'is', null)
    .where('n.quarantined_at', 'is', null)
    .where(sql<boolean>`'prefetch' = any(n.agent_capabilities)`)
    .orderBy('rn.node_id')
    .execute();
  const room = STAGED_AT_ONCE - rows.filter(({ is_downloading }) => is_downloading).length;
  const unasked = rows.filter((row) => row.is_downloading === null && isOnline(row.last_heartbeat_at, now));
  if (unasked.length === 0 || room <= 0) return [];
  const nodeIds = unasked.map(({ node_id }) => node_id);
  const holds = await loadHolds(db, nodeIds);
  return unasked.filter(({ node_id }) => !holds.has(node_id)).slice(0, room);
}

async function send(tx: Db, sources: TargetSources, rollout: RolloutRow, nodes: readonly NextNode[]): Promise<number> {
  const settings = await loadCommandSettings(sources.chains, rollout);
  const commands = nodes.flatMap((node) => {
    const target_artifact = artifactFor(targetArtifacts(rollout), node);
    if (target_artifact === null) return [];
    const attempt = attemptId(rollout.id, node.node_id, node.attempt_count + 1);
    const payload = upgradePayload({
      ...{ attemptId: attempt, operation: 'STAGE', prefetch: true, rollout, configs: [], lastWritten: {} },
      ...settings,
      row: { ...node, target_artifact },
    });
    const sealed = (sources.payloads ?? PLAIN_PAYLOADS).seal(payload);
    return {
      nodeId: node.node_id,
      rolloutNodeId: node.id,
      attemptId: attempt,
      payload: sealed,
      workflowId: '',
      isWaitedFor: false,
    };
  });
  const budgetMs = commandBudgetMs('STAGE', settings.runtime, storedHooks(rollout));
  return (await insertCommands(tx, { rolloutId: rollout.id, operation: 'STAGE', budgetMs }, commands)).length;
}
