import { type Arming, maySwapByItself } from '@hoodcloud/domain/fork/staging';
import type { Eligibility } from '@hoodcloud/domain/node/eligibility';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { evaluateAttemptStart } from '@hoodcloud/domain/rollout/decide/attempt-start';
import { purposeOf } from '@hoodcloud/domain/rollout/gates/start-gate';
import { hasUnknownOutcome } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { type Database, type Db, databaseNow } from '../../db/database.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef, PreCheck } from '../../workflows/activity-types.ts';
import { loadControls } from '../snapshot/load-rollout-snapshot.ts';
import { nodeFacts, rolloutFacts } from '../snapshot/rollout-facts.ts';
import { newerRolloutOfNode } from '../store/newer-rollouts.ts';
import { withdrawOffer } from '../store/node-rows.ts';
import { restateSkipped, skipNodes, transitionRolloutNode } from '../store/rollout-node-transition.ts';
import {
  isFollower,
  isLeader,
  lockRolloutNodes,
  type RolloutNodeRow,
  type RolloutRow,
  shareRollout,
} from '../store/rollout-row.ts';
import { armingOf } from '../store/staging-state.ts';
import { noteTakeovers } from '../store/takeovers.ts';
import { evaluateTargets, type TargetSources } from '../targets/evaluate-targets.ts';
import { selectHostComponents } from '../targets/select-host-components.ts';
import { beginAttempts, isNodeTaken } from './begin-attempts.ts';
import { failOfflineRollback, isOffline } from './offline-rollback.ts';
import { reserveStarts } from './reserve-start.ts';
import { resumeAttempt } from './resume-attempt.ts';
import { type Attempts, groupsOf } from './shared-step.ts';

const ACTOR = 'system:rollout';

/** Reasons that fail a repeated attempt immediately. With any other reason the attempt goes ahead. */
const HOPELESS: readonly Reason['code'][] = [
  'never_joined',
  'node_ineligible',
  'node_observe_only',
  'node_pending_approval',
  'node_removed',
  'node_quarantined',
  'binary_missing',
  'no_artifact_for_platform',
  'no_artifact_for_runtime',
  'internal_error',
];

/** An attempt that its row requests. */
interface Start {
  readonly ref: AttemptRef;
  readonly row: RolloutNodeRow;
  readonly why: Reason;
}

const NOTHING: PreCheck = { kind: 'nothing_to_do' };

/**
 * Spec `PreCheckNode`: starts each attempt exactly once, if its row requests it and the node may still be changed. An
 * attempt already in progress continues; for one that is not requested, the workflow exits.
 */
export async function preCheckNode(db: Database, sources: TargetSources, attempts: Attempts): Promise<PreCheck[]> {
  try {
    return await db.transaction().execute((tx) => checkAndBegin(tx, sources, attempts));
  } catch (error) {
    // Another rollout has an attempt in progress on the node. This one is offered again later.
    if (isNodeTaken(error) && attempts.refs.length === 1) return [NOTHING];
    throw error;
  }
}

async function checkAndBegin(tx: Db, sources: TargetSources, { rolloutId, refs }: Attempts): Promise<PreCheck[]> {
  const rollout = await shareRollout(tx, rolloutId);
  if (!rollout || isFollower(rollout)) return refs.map(() => NOTHING);
  const nodeIds = refs.map(({ nodeId }) => nodeId);
  const rows = new Map((await lockRolloutNodes(tx, rolloutId, nodeIds)).map((row) => [row.node_id, row]));
  const facts = {
    rollout: rolloutFacts(rollout),
    controls: await loadControls(tx, rolloutId),
    now: await databaseNow(tx),
  };
  const takenOver: string[] = [];
  const starts: Start[] = [];
  const inFlight = new Set<string>();
  for (const ref of refs) {
    const row = rows.get(ref.nodeId);
    if (!row) continue;
    if (row.awaits_workflow && row.attempt_count === ref.attempt) takenOver.push(row.id);
    if (hasUnknownOutcome(nodeFacts(row))) {
      if (await resumeAttempt(tx, ref, row)) inFlight.add(ref.nodeId);
      continue;
    }
    const { kind } = evaluateAttemptStart({ ...facts, row: nodeFacts(row), attempt: ref.attempt });
    if (kind === 'under_way') inFlight.add(ref.nodeId);
    if (kind === 'start') starts.push({ ref, row, why: startReason(row, facts.controls) });
  }
  await noteTakeovers(tx, takenOver);
  const begun = await beginEligible(tx, sources, rollout, starts);
  // For the others, the next evaluation records the failure, the skip, or what the node is waiting for.
  if (begun.length < starts.length) await wakeRollout(tx, rolloutId);
  for (const { ref } of begun) inFlight.add(ref.nodeId);
  const host = isLeader(rollout) && { wholeHost: true };
  return refs.map((ref) => {
    const row = inFlight.has(ref.nodeId) && rows.get(ref.nodeId);
    return row ? { kind: 'go', direction: row.attempt_direction, attemptId: attemptIdOf(ref), ...host } : NOTHING;
  });
}

/** @returns the attempts that are in flight now; the other rows were skipped, failed or left as they were */
async function beginEligible(
  tx: Db,
  sources: TargetSources,
  rollout: RolloutRow,
  starts: readonly Start[],
): Promise<Start[]> {
  const obstacles = await whyNot(tx, sources, rollout, starts);
  const eligible: Start[] = [];
  for (const start of starts) {
    if (!(await endAtOnce(tx, rollout, start, obstacles.get(start.ref.nodeId) ?? null))) eligible.push(start);
  }
  const rows = eligible.map(({ row }) => row);
  const reserved = await reserveStarts(tx, sources.chains, rollout, rows);
  for (const { ref } of eligible) if (!reserved.has(ref.nodeId)) await withdrawOffer(tx, ref);
  const starting = eligible.filter(({ ref }) => reserved.has(ref.nodeId));
  if (rollout.direction === 'upgrade') await selectHostComponents(tx, sources, rollout, [...reserved]);
  await begin(tx, rollout, starting);
  return starting;
}

/** Skips the node or fails its attempt, if the attempt cannot go ahead. @returns whether it did */
async function endAtOnce(tx: Db, rollout: RolloutRow, start: Start, held: Reason | null): Promise<boolean> {
  const { ref, row } = start;
  if (row.attempt_direction === 'rollback' && rollout.offline_policy === 'skip' && (await isOffline(tx, row.node_id))) {
    await begin(tx, rollout, [start]);
    await failOfflineRollback(tx, ref);
    return true;
  }
  if (held === null) return false;
  if (purposeOf(nodeFacts(row)) === 'upgrade' && held.code !== 'internal_error') {
    if (row.status === 'skipped') await restateSkipped(tx, ref, held, ACTOR);
    else await skipNodes(tx, ref.rolloutId, new Map([[ref.nodeId, held]]));
    return true;
  }
  if (!HOPELESS.includes(held.code)) return false;
  await begin(tx, rollout, [start]);
  const facts = { error_message: messageOf(held) };
  await transitionRolloutNode(tx, { ...ref, from: 'in_progress', to: 'failed', reason: held, actor: ACTOR, facts });
  return true;
}

/** By node id: why it may not be changed now, by the same eligibility rule that selected it. */
async function whyNot(
  tx: Db,
  sources: TargetSources,
  rollout: RolloutRow,
  starts: readonly Start[],
): Promise<Map<string, Reason | null>> {
  const obstacles = new Map<string, Reason | null>();
  for (const { row } of starts) {
    // A retry may have waited at a gate for so long that its version would now be a downgrade.
    const isSuperseded = row.status === 'skipped' && (await newerRolloutOfNode(tx, rollout.id, row.node_id));
    if (isSuperseded) obstacles.set(row.node_id, reason('superseded'));
  }
  const rows = starts.map(({ row }) => row).filter(({ node_id }) => !obstacles.has(node_id));
  if (rows[0] === undefined) return obstacles;
  try {
    const nodeIds = rows.map(({ node_id }) => node_id);
    const evaluated = await evaluateTargets(tx, sources, rollout, nodeIds, await databaseNow(tx));
    for (const row of rows) obstacles.set(row.node_id, skipReasonOf(evaluated.get(row.node_id), armingOf(row)));
  } catch (error) {
    // A node whose configs cannot be rendered counts as failed, not skipped. Of several, it is not known which.
    if (!(error instanceof DomainError) || rows.length > 1) throw error;
    obstacles.set(rows[0].node_id, reason('internal_error', { error: error.message }));
  }
  return obstacles;
}

function startReason(row: RolloutNodeRow, controls: Awaited<ReturnType<typeof loadControls>>): Reason {
  if (row.attempt_direction === 'rollback') {
    const order = controls.findLast(({ kind }) => kind === 'rollback');
    return reason('rollback_by_operator', { actor: order?.actor ?? ACTOR, why: order?.reason ?? 'no reason given' });
  }
  if (row.status === 'pending') return reason('batch_started', { batch: row.batch_index });
  const order = controls.findLast(({ kind, nodeId }) => kind === 'retry' && nodeId === row.node_id);
  return reason('retry_by_operator', { actor: order?.actor ?? ACTOR, attempt: row.requested_attempt });
}

/** Why the node's eligibility keeps it from starting; null when it does not. */
export function skipReasonOf(eligibility: Eligibility | undefined, arming: Arming): Reason | null {
  if (eligibility?.kind !== 'skipped') return null;
  // A node that has just swapped runs a binary that may have no version on record yet.
  const followsFromSwap = ['already_at_target', 'source_version_mismatch'].includes(eligibility.reason.code);
  return followsFromSwap && maySwapByItself(arming) ? null : eligibility.reason;
}

async function begin(tx: Db, rollout: RolloutRow, starts: readonly Start[]): Promise<void> {
  for (const alike of groupsOf(starts, ({ row, why }) => JSON.stringify([row.status, row.attempt_direction, why]))) {
    const [{ row, why }] = alike;
    const nodeIds = alike.map(({ ref }) => ref.nodeId);
    await beginAttempts(tx, rollout, nodeIds, { ...row, reason: why, awaitsWorkflow: false });
  }
}
