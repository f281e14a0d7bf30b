import { asksForApproval } from '@hoodcloud/domain/reasons/approval-reasons';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { acceptsLateNodes } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { gatherTimeMs, nextWaveMs } from '@hoodcloud/domain/rollout/batching/wave';
import { controlReason, isNewPause } from '@hoodcloud/domain/rollout/decide/active-pause';
import { startsTogether } from '@hoodcloud/domain/rollout/decide/attempt-start';
import { decideNext } from '@hoodcloud/domain/rollout/decide/decide-next';
import { SUMMARIES } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { silentAttempts } from '@hoodcloud/domain/rollout/decide/silent-attempts';
import { decisionContext } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import { earliest } from '@hoodcloud/domain/rollout/snapshot/drain';
import type { NodeToRun, RolloutDecision } from '@hoodcloud/domain/rollout/snapshot/rollout-decision';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { type Database, type Db, databaseNow } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import type { NodeOffer, RolloutAnswer, SignalledControl } from '../../workflows/activity-types.ts';
import { startStaged } from '../attempt/start-staged.ts';
import { suspendAttempt } from '../attempt/suspend-attempt.ts';
import type { ChainFiles } from '../snapshot/chain-facts.ts';
import { DECISION, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { settleFollowers } from '../store/follower-rows.ts';
import { nameNodesOf } from '../store/name-nodes.ts';
import { offerNodes } from '../store/node-rows.ts';
import { recountRollout } from '../store/recount-rollout.ts';
import { requestRollbacks } from '../store/request-rollbacks.ts';
import {
  isFollower,
  lockRollout,
  pauseAgain,
  type RolloutRow,
  writeDecision,
  writeReasonParams,
} from '../store/rollout-row.ts';
import { transitionRollout } from '../store/rollout-transition.ts';
import { storeSignalledControls } from '../store/signalled-controls.ts';
import { offerTakeovers } from '../store/takeovers.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { pickUpLateNodes } from '../targets/pick-up-late-nodes.ts';

/**
 * Spec `UpdateRolloutProgress`, the workflow's evaluation step: recounts the rows, takes a snapshot, calls
 * `decideNext`, updates the rollout's row and returns what the workflow must do. A retry after a crash sees its own
 * writes, and offers that were lost with the crash are repeated when they expire.
 */
export async function updateRolloutProgress(
  db: Database,
  sources: TargetSources,
  rolloutId: string,
  controlsByHand: readonly SignalledControl[],
): Promise<RolloutAnswer> {
  const { chains } = sources;
  return db.transaction().execute(async (tx) => {
    const locked = await lockRollout(tx, rolloutId);
    if (isFollower(locked)) return observeFollower(tx, locked, chains);
    await storeSignalledControls(tx, locked, controlsByHand);
    const now = await databaseNow(tx);
    // An upgrade that was suspended may have succeeded since the rollback began.
    if (locked.direction === 'rollback' && !isEndedRollout(locked.status))
      await requestRollbacks(tx, locked, ['upgrade']);
    let snapshot = await snapshotOf(tx, rolloutId, chains, now);
    if (await suspendSilentAttempts(tx, snapshot, now)) snapshot = await snapshotOf(tx, rolloutId, chains, now);
    let rollout = await recountRollout(tx, locked);
    await settleFollowers(tx, rollout);
    let decided = decideNext(snapshot, now);
    if (acceptsLateNodes(snapshot.rollout, decided) && (await pickUpLateNodes(tx, rollout, now)) > 0) {
      rollout = await recountRollout(tx, rollout);
      snapshot = await snapshotOf(tx, rolloutId, chains, now);
      decided = decideNext(snapshot, now);
    }
    const decision = await nameNodesOf(tx, decided);
    await applyStatus(tx, rollout, decision, snapshot);
    if (decision.kind === 'finish' && isEndedRollout(rollout.status)) await updateSummary(tx, rollout, decision.reason);
    await reportApprovalIsDue(tx, rollout, decision);
    const commanded = await startStaged(tx, sources, { rollout, snapshot, decision, now });
    const rest =
      decision.kind === 'run'
        ? { ...decision, nodes: decision.nodes.filter(({ nodeId }) => !commanded.has(nodeId)) }
        : decision;
    await rememberDecision(tx, rollout.id, rest, now);
    const answer = await answerOf(tx, rollout, rest, now);
    // Commands go out at the commit, so their workflows are left to the evaluation that follows a `run` at once.
    return startsTogether(snapshot.rollout) && commanded.size === 0 ? withTakeovers(tx, rollout, answer) : answer;
  });
}

/** A follower decides nothing. It only keeps its own reasons current. */
async function observeFollower(tx: Db, rollout: RolloutRow, chains: ChainFiles): Promise<RolloutAnswer> {
  const now = await databaseNow(tx);
  const decision = await nameNodesOf(tx, decideNext(await snapshotOf(tx, rollout.id, chains, now), now));
  if (decision.kind === 'finish') await updateSummary(tx, rollout, decision.reason);
  await rememberDecision(tx, rollout.id, decision, now);
  return answerOf(tx, rollout, decision, now);
}

/**
 * A cancel or a rollback does not wait for offline hosts.
 * @returns whether any attempt was suspended
 */
async function suspendSilentAttempts(tx: Db, snapshot: RolloutSnapshot, now: number): Promise<boolean> {
  const context = decisionContext(snapshot, now);
  const { cancel, rollback } = context.controls;
  const cause = controlReason(cancel ? 'canceled_by_operator' : 'rollback_by_operator', cancel ?? rollback);
  let changed = false;
  for (const { nodeId } of silentAttempts(context)) {
    if (await suspendAttempt(tx, { rolloutId: snapshot.rollout.id, nodeId }, cause, actorOf(cause))) changed = true;
  }
  return changed;
}

async function snapshotOf(tx: Db, rolloutId: string, chains: ChainFiles, now: number): Promise<RolloutSnapshot> {
  const snapshot = await loadRolloutSnapshot(tx, rolloutId, chains, new Date(now), DECISION);
  if (!snapshot) throw new Error(`rollout ${rolloutId} vanished while its row was locked`);
  return snapshot;
}

/** Writes the decision's status if it differs from the row's. `FinalizeRollout` writes terminal statuses. */
async function applyStatus(db: Db, rollout: RolloutRow, decision: RolloutDecision, snapshot: RolloutSnapshot) {
  if (decision.kind === 'pause' && isNewPause(snapshot, decision.reason))
    return pauseAgain(db, rollout.id, decision.reason);
  if (decision.kind === 'finish' || decision.kind === 'roll_back' || decision.status === rollout.status) return;
  const why = decision.kind === 'pause' ? decision.reason : reasonToRun(rollout, snapshot);
  await transitionRollout(db, {
    rolloutId: rollout.id,
    from: rollout.status,
    to: decision.status,
    reason: why,
    actor: actorOf(why),
  });
}

/** Keeps the summary current, because retries and late reports change rows after the rollout has finished. */
async function updateSummary(db: Db, rollout: RolloutRow, { code, params }: Reason): Promise<void> {
  const isSummary = SUMMARIES[code] !== undefined || code === 'canceled_by_operator';
  if (!isSummary || rollout.status_reason !== code) return;
  await writeReasonParams(db, rollout.id, params);
}

/** Attributes the start or resume of a rollout to the latest control that could have caused it. */
export function reasonToRun(rollout: Pick<RolloutRow, 'status'>, snapshot: Pick<RolloutSnapshot, 'controls'>): Reason {
  const kinds = rollout.status === 'pending' ? ['start'] : ['resume', 'force'];
  const control = snapshot.controls.findLast(({ kind }) => kinds.includes(kind));
  const code = rollout.status === 'pending' ? 'started_by_operator' : 'resumed_by_operator';
  return reason(code, { actor: control?.actor ?? 'system:rollout' });
}

/** The operator that a reason names, or the rollout or group itself. */
export function actorOf({ code, params }: Reason, itself = 'system:rollout'): string {
  return code.endsWith('_by_operator') && typeof params.actor === 'string' ? params.actor : itself;
}

/** Appends one event when an approval becomes due, so that approvers are notified, but not at every evaluation. */
async function reportApprovalIsDue(db: Db, rollout: RolloutRow, decision: RolloutDecision): Promise<void> {
  if (decision.kind !== 'wait') return;
  const due = decision.reasons.find(({ code }) => asksForApproval(code));
  const before = rollout.last_decision as { readonly reasons?: readonly Reason[] } | null;
  if (!due || before?.reasons?.some(({ code }) => code === due.code)) return;
  await appendEvent(db, {
    kind: 'rollout_waiting_for_approval',
    ...rolloutSubject(rollout.id),
    reason: due,
    actor: 'system:rollout',
  });
}

async function rememberDecision(db: Db, rolloutId: string, decision: RolloutDecision, now: number): Promise<void> {
  const reasons = 'reasons' in decision ? decision.reasons : [decision.reason];
  const until = decision.kind === 'wait' && decision.until !== null ? new Date(decision.until).toISOString() : null;
  await writeDecision(db, rolloutId, { kind: decision.kind, until, reasons }, new Date(now));
  if (decision.kind !== 'run') return;
  await offerNodes(
    db,
    rolloutId,
    decision.nodes.map((node) => node.nodeId),
    new Date(now),
  );
}

async function answerOf(db: Db, rollout: RolloutRow, decision: RolloutDecision, now: number): Promise<RolloutAnswer> {
  switch (decision.kind) {
    case 'run':
      return { kind: 'run', nodes: offersOf(rollout.id, decision.nodes) };
    case 'wait':
      if (decision.reasons.some(({ code }) => code === 'targets_unresolved')) return { kind: 'resolve_targets' };
      return waitUntil(db, decision.until, rollout, now);
    case 'pause':
      return waitUntil(db, null, rollout, now);
    default:
      return decision;
  }
}

/** The wait is counted from the end of the evaluation, which takes long in a large rollout. */
async function waitUntil(db: Db, until: number | null, rollout: RolloutRow, decidedAt: number): Promise<RolloutAnswer> {
  const afterWakeMs = gatherTimeMs(rollout.total_nodes);
  if (until === null) return { kind: 'wait', forMs: null, afterWakeMs };
  const now = await databaseNow(db);
  // A rollout that polls must not be evaluated without a pause when the database is slow.
  const restMs = Math.min(now - decidedAt, afterWakeMs);
  return { kind: 'wait', forMs: Math.max(until - now, restMs), afterWakeMs };
}

/** Adds the attempts that wait for a workflow. They are in flight, so they get one whatever the controls say. */
async function withTakeovers(tx: Db, rollout: RolloutRow, answer: RolloutAnswer): Promise<RolloutAnswer> {
  if (answer.kind !== 'run' && answer.kind !== 'wait') return answer;
  const { offered, areDue } = await offerTakeovers(tx, rollout.id);
  const nodes = offersOf(rollout.id, offered);
  if (answer.kind === 'run') return { kind: 'run', nodes: [...answer.nodes, ...nodes] };
  if (nodes.length > 0) return { kind: 'run', nodes };
  return areDue ? { ...answer, forMs: earliest(answer.forMs, nextWaveMs(rollout.total_nodes)) } : answer;
}

function offersOf(rolloutId: string, nodes: readonly NodeToRun[]): NodeOffer[] {
  return nodes.map((node) => ({ ...node, attemptId: attemptId(rolloutId, node.nodeId, node.attempt) }));
}
