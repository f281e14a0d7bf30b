import { permanentStageError } from '@hoodcloud/domain/attempt/failure-class';
import type { Handover, OtherRow } from '@hoodcloud/domain/fork/handover';
import {
  ARMED_FOR_MS,
  beforeRestart,
  goalToSend,
  isKeptArmed,
  type StagedRollout,
  type StagedRow,
  type StageGoal,
  stageGoal,
} from '@hoodcloud/domain/fork/staging';
import { artifactFor } from '@hoodcloud/domain/release/target-artifact';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import { insertCommands, supersedeCommand } from '../commands/command-store.ts';
import type { Database, Db } from '../db/database.ts';
import { PLAIN_PAYLOADS } from '../db/payload-cipher.ts';
import type { Logger } from '../feature/feature.ts';
import { isOnline } from '../nodes/liveness.ts';
import { lastWrittenChecksums } from '../rollouts/attempt/write-commands.ts';
import { planNameOf, releaseSpecOf } from '../rollouts/release/release-spec.ts';
import { storedHooks } from '../rollouts/release/rollout-hooks.ts';
import { selectArtifactKind, targetArtifacts } from '../rollouts/release/target-artifacts.ts';
import { commandBudgetMs, loadCommandSettings, upgradePayload } from '../rollouts/release/upgrade-command.ts';
import { loadForksOfNodes } from '../rollouts/snapshot/load-fork-positions.ts';
import { loadOtherRows } from '../rollouts/snapshot/load-other-rows.ts';
import { loadUncrossedForks } from '../rollouts/snapshot/load-uncrossed-forks.ts';
import { isTrustedRelease } from '../rollouts/snapshot/trusted-release.ts';
import { beginRestartChecks, noteInheritedHeight } from '../rollouts/store/halt-restarts.ts';
import { type RolloutRow, shareRollout } from '../rollouts/store/rollout-row.ts';
import { noteStageCommand, writeStageResult } from '../rollouts/store/staging-state.ts';
import { followPatches } from '../rollouts/store/target-rows.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { type ArmingGates, loadArmingGates } from './arming-gates.ts';
import { armingMetric } from './arming-metric.ts';
import { handOverNode, type StagedNode } from './hand-over-node.ts';
import { type DueRestart, mayRestart, noteHeightKept, reserveRestart } from './reserve-restart.ts';

/** Limits concurrent downloads per rollout, since they share the release server and the chain's bandwidth. */
export const STAGED_AT_ONCE = 20;

/**
 * Sends the stage and unstage commands that are due.
 * @returns how many were sent
 */
export async function sendStageCommands(db: Database, sources: TargetSources, log: Logger, now: Date): Promise<number> {
  await beginRestartChecks(db);
  let reported = 0;
  for (const rolloutId of await rolloutsToStage(db)) {
    reported += await db.transaction().execute((tx) => sendForRollout(tx, sources, log, rolloutId, now));
  }
  return reported;
}

/**
 * Rollouts that are staging, and finished or rolled back ones that still have staged nodes. A pending rollout has
 * targets only as a component of a staged group.
 */
async function rolloutsToStage(db: Db): Promise<string[]> {
  const { rows } = await sql<{ id: string }>`
    select id from rollouts
     where stage and status in ('pending', 'running', 'paused') and targets_resolved_at is not null
    union
    select r.id from rollouts r join rollout_nodes n on n.rollout_id = r.id
     where (n.stage_goal in ('staged', 'armed') and n.stage_state is distinct from 'activated' or (n.stage_goal = 'unstaged' and n.stage_state not in ('unstaged', 'activated')))
       and n.status in ('pending', 'skipped')
       and (r.status in ('completed', 'failed', 'canceled', 'rolled_back') or r.direction = 'rollback')
    order by 1`.execute(db);
  return rows.map(({ id }) => id);
}

async function sendForRollout(
  tx: Db,
  sources: TargetSources,
  log: Logger,
  rolloutId: string,
  now: Date,
): Promise<number> {
  const rollout = await shareRollout(tx, rolloutId);
  if (!rollout) return 0;
  const trusted = await isTrustedRelease(tx, sources.chains, rollout, now);
  const activatesOnHost = rollout.activation !== 'rollout';
  const status = await stagingStatus(tx, rollout);
  const facts: StagedRollout = { ...rollout, status, stage: rollout.stage && trusted, activatesOnHost };
  const staysStaged = stageGoal(facts, { status: 'pending', stageGoal: 'staged', mayArm: true }) === 'staged';
  const nodes = await stagedNodes(tx, rollout, staysStaged && !activatesOnHost);
  const isActive = !isEndedRollout(rollout.status) && rollout.direction === 'upgrade';
  const otherRows = isActive ? await loadOtherRows(tx, rollout) : new Map<string, OtherRow[]>();
  if (otherRows.size > 0) await followPatches(tx, rollout);
  const setsHaltHeight = releaseSpecOf(rollout).halt_config !== undefined;
  const awaiting = await awaitingFork(tx, rollout, nodes);
  const arms = activatesOnHost && (facts.status === 'running' || awaiting.size > 0);
  const gates = arms || setsHaltHeight ? await loadArmingGates(tx, sources.chains, rollout, now) : null;
  let downloading = nodes.filter((node) => node.has_open_command && node.stage_goal !== 'unstaged').length;
  const restarts: DueRestart[] = [];
  const send = (target: Omit<StageTarget, 'rollout'>): Promise<void> =>
    sendStageCommand(tx, sources, { rollout, ...target }).catch((error: unknown) =>
      refuse(tx, log, target.node, target.goal, error),
    );
  let reported = 0;
  for (const node of nodes) {
    const others = node.status === 'pending' ? otherRows.get(node.node_id) : undefined;
    const handover = others ? await handOverNode(tx, rollout, node, others) : FREE;
    if (handover.kind !== 'free') continue;
    const row = { ...factsOf(node, now, gates), awaitsFork: awaiting.has(node.node_id) };
    let goal = goalToSend(facts, row, now.getTime());
    // A host holds one release, so staging without arming would disarm the earlier one.
    if (handover.earlier && goal === 'staged') continue;
    // With an earlier release for the same fork, the node runs with the height already.
    if (goal && goal !== 'staged' && setsHaltHeight && !handover.earlier?.setsHaltHeight && mayRestart(node, goal)) {
      const first = beforeRestart(goal, handover.earlier ? { ...row, stageGoal: row.stageGoal ?? 'staged' } : row);
      if (first === 'restart') restarts.push({ node, goal });
      if (first === null && goal === 'unstaged' && !row.online && node.stage_state !== 'unstaged')
        await noteHeightKept(tx, node);
      goal = first === 'staged' ? first : null;
    }
    if (goal === null) continue;
    const downloads = goal !== 'unstaged' && node.stage_state !== 'staged' && node.stage_state !== 'armed';
    if (downloads && downloading >= STAGED_AT_ONCE) continue;
    if (goal === 'armed' && handover.earlier?.setsHaltHeight) await noteInheritedHeight(tx, node.id);
    await send({ node, goal });
    downloading += downloads ? 1 : 0;
    reported += 1;
  }
  const restart =
    gates && restarts.length > 0 && (await reserveRestart(tx, sources.chains, rollout, restarts, gates.context));
  if (restart) await send(restart);
  return reported + (restart ? 1 : 0);
}

/** The ids of the skipped nodes that stay armed until they reach the fork. */
async function awaitingFork(tx: Db, rollout: RolloutRow, nodes: readonly StagedNode[]): Promise<Set<string>> {
  const kept = nodes.filter((node) => isKeptArmed({ statusReason: node.status_reason, stageGoal: node.stage_goal }));
  if (kept.length === 0) return new Set();
  const uncrossed = await loadUncrossedForks(tx, rollout.chain_profile_id);
  const behind = new Set(uncrossed.flatMap((one) => (one.rollout.id === rollout.id ? [one.nodeId] : [])));
  return new Set(kept.map(({ node_id }) => node_id).filter((id) => behind.has(id)));
}

/** A queued component stages nothing new while its group is paused, as a paused rollout does not. */
async function stagingStatus(tx: Db, { status, group_id }: RolloutRow): Promise<RolloutRow['status']> {
  if (status !== 'pending' || group_id === null) return status;
  const group = await tx.selectFrom('rollout_groups').select('status').where('id', '=', group_id).executeTakeFirst();
  return group?.status === 'paused' ? 'paused' : status;
}

const FREE: Handover = { kind: 'free', earlier: null };

function factsOf(node: StagedNode, now: Date, gates: ArmingGates | null): StagedRow {
  return {
    status: node.status,
    stageGoal: node.stage_goal,
    stageState: node.stage_state,
    stageChangedAt: node.stage_changed_at?.getTime() ?? null,
    stageErrorPermanent: node.stage_error_permanent,
    hasOpenCommand: node.has_open_command,
    online: isOnline(node.last_heartbeat_at, now),
    mayArm: gates?.mayArm(node.node_id) ?? false,
  };
}

/**
 * Locks the rows that may need a command, and returns them in the order in which they start.
 * @param staysStaged a pending node that is staged needs nothing more. Thousands may wait like that for days
 */
async function stagedNodes(
  tx: Db,
  { id: rolloutId, binary_name }: RolloutRow,
  staysStaged: boolean,
): Promise<StagedNode[]> {
  const nodes = await tx
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .leftJoin('agent_commands as c', 'c.id', 'rn.stage_command_id')
    .leftJoin('halt_restarts as hr', 'hr.rollout_node_id', 'rn.id')
    .selectAll('rn')
    .select('hr.goal as restarted_for')
    .select(['n.last_heartbeat_at', 'n.platform', 'n.height', 'n.agent_capabilities', selectArtifactKind(binary_name)])
    .select((eb) =>
      eb
        .and([eb('c.id', 'is not', null), eb('c.result_taken_at', 'is', null)])
        .$castTo<boolean>()
        .as('has_open_command'),
    )
    .where('rn.rollout_id', '=', rolloutId)
    .where((eb) => eb.or([eb('rn.status', '=', 'pending'), eb('rn.stage_goal', 'is not', null)]))
    // A leader also has rows for hosts on which only its followers change.
    .where(sql<boolean>`(rn.stage_goal is not null or rn.rollout_id = any(rn.host_rollout_ids)) is not false`)
    // A node that has started gets no command, and matters only while it has one open.
    .where(sql<boolean>`(rn.status in ('pending', 'skipped') or (c.id is not null and c.result_taken_at is null))`)
    .$if(staysStaged, (query) =>
      query.where(
        sql<boolean>`(rn.status = 'pending' and rn.stage_goal = 'staged' and rn.stage_state = 'staged') is not true`,
      ),
    )
    .orderBy('rn.id')
    .forNoKeyUpdate('rn')
    .execute();
  return nodes.sort((one, other) => one.batch_index - other.batch_index || (one.node_id < other.node_id ? -1 : 1));
}

interface StageTarget {
  readonly rollout: RolloutRow;
  readonly node: StagedNode;
  readonly goal: StageGoal;
  /** Only for a restart: whether its halt height is near. */
  readonly isNear?: boolean;
}

async function sendStageCommand(
  tx: Db,
  sources: TargetSources,
  { rollout, node, goal, isNear }: StageTarget,
): Promise<void> {
  const operation = goal === 'unstaged' ? 'UNSTAGE' : 'STAGE';
  const attempt = attemptId(rollout.id, node.node_id, node.attempt_count + 1);
  const settings = await loadCommandSettings(sources.chains, rollout);
  const target = artifactFor(targetArtifacts(rollout), node);
  const configs = (await sources.renderConfigs(tx, rollout, [node.node_id])).get(node.node_id) ?? [];
  const payload = upgradePayload({
    attemptId: attempt,
    operation,
    rollout,
    row: { ...node, target_artifact: target },
    ...settings,
    haltHeightDue: isNear === true,
    configs: operation === 'STAGE' ? configs.map(({ path, content }) => ({ path, content })) : [],
    lastWritten: (await lastWrittenChecksums(tx, [node.node_id], rollout.binary_name)).get(node.node_id) ?? {},
    fork: (await loadForksOfNodes(tx, rollout, [node.node_id])).get(node.node_id) ?? null,
    ...(goal === 'armed' && { activation: await activationOf(tx, sources, rollout, node.node_id) }),
  });
  await supersedeCommand(tx, node.stage_command_id);
  // Clearing a halt height takes as long as setting it.
  const budgetMs = commandBudgetMs(isNear === undefined ? operation : 'STAGE', settings.runtime, storedHooks(rollout));
  const command = {
    nodeId: node.node_id,
    rolloutNodeId: node.id,
    attemptId: attempt,
    payload: (sources.payloads ?? PLAIN_PAYLOADS).seal(payload),
    workflowId: '',
    isWaitedFor: false,
  };
  for (const { id } of await insertCommands(tx, { rolloutId: rollout.id, operation, budgetMs }, [command])) {
    await noteStageCommand(tx, node, goal, id);
  }
}

/** The condition, observable on the host, on which the agent swaps the binary itself. */
async function activationOf(tx: Db, { chains }: TargetSources, rollout: RolloutRow, nodeId: string) {
  return {
    height: BigInt(rollout.start_at_height ?? 0),
    lapseAfterSeconds: ARMED_FOR_MS / 1000,
    planName: planNameOf(rollout) ?? '',
    heightMetric: await armingMetric(tx, chains, rollout, nodeId),
  };
}

/** Marks a node whose configs cannot be rendered as not ready, with the error. */
async function refuse(tx: Db, log: Logger, node: StagedNode, goal: StageGoal, error: unknown): Promise<void> {
  if (!(error instanceof DomainError)) throw error;
  log.warn(
    { err: error, node_id: node.node_id, rollout_id: node.rollout_id },
    'could not send the staging command to a node',
  );
  await writeStageResult(tx, node.id, {
    goal,
    state: 'not_ready',
    error: permanentStageError(error.message),
    permanent: true,
  });
}
