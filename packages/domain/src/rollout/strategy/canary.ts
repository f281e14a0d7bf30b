import { isReconnecting, isRecovering, RECONNECT_POLL_MS } from '../../node/silence.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import type { NodeState } from '../../state/node-state.ts';
import { isEndedNode } from '../../state/node-upgrade-status.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import { isoTime } from '../../time/iso-time.ts';
import { type DecisionContext, isFailure, latestFailure, wantsAttempt } from '../snapshot/decision-context.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type BatchVerdict, GO, type RolloutStrategy } from './rollout-strategy.ts';

/** The canaries are observed for this multiple of `health_wait_duration` (spec "Canary"). */
export const OBSERVATION_FACTOR = 2;

/** The states in which a canary passes. Any other state fails, including unknown. */
const PROVEN_STATES: readonly NodeState[] = ['healthy', 'syncing'];

/** The rows of the canary batch that were attempted; null when that batch has not ended. */
function endedCanaries({ nodes }: RolloutSnapshot): RolloutNodeFacts[] | null {
  const canaries = nodes.filter((row) => row.batchIndex === 0);
  const ended = canaries.every((row) => isEndedNode(row.status) && !wantsAttempt(row));
  return ended ? canaries.filter((row) => row.status !== 'skipped') : null;
}

function lastEnd(rows: readonly RolloutNodeFacts[]): number {
  return rows.reduce((latest, row) => Math.max(latest, row.endedAt ?? 0), 0);
}

/**
 * Whether an approval is valid: the canary batch has finished, and no canary finished after the approval, since the
 * operator has not seen the result of a later retry.
 */
function approvalCounts(snapshot: RolloutSnapshot, approval: RolloutControl | null): boolean {
  const canaries = endedCanaries(snapshot);
  return approval !== null && canaries !== null && approval.createdAt >= lastEnd(canaries);
}

/** Whether the canary batch has ended, so that it can be approved. */
export function canaryBatchEnded(snapshot: RolloutSnapshot): boolean {
  return endedCanaries(snapshot) !== null;
}

function failedReason(failures: readonly RolloutNodeFacts[]): Reason {
  const ids = failures.map((row) => row.nodeId);
  return reason('canary_failed', { node: ids.join(', '), ...latestFailure(failures) }, ids);
}

function unhealthyReason(canaries: readonly RolloutNodeFacts[], { fleet }: RolloutSnapshot): Reason | null {
  for (const { nodeId } of canaries) {
    const node = fleet.get(nodeId);
    const state =
      node === undefined || (node.isUnanswered && node.state === 'syncing')
        ? 'unknown'
        : node.online
          ? node.state
          : 'offline';
    if (!(PROVEN_STATES as readonly string[]).includes(state)) {
      return reason('canary_unhealthy', { node: nodeId, state }, [nodeId]);
    }
  }
  return null;
}

/** Canaries whose state is out of date after an outage: not seen again yet, or seen once, with a fault. */
function unobserved(canaries: readonly RolloutNodeFacts[], snapshot: RolloutSnapshot, now: number): string[] {
  if (!isRecovering(snapshot.silenceCountsFrom, now)) return [];
  return canaries
    .map(({ nodeId }) => nodeId)
    .filter((nodeId) => {
      const node = snapshot.fleet.get(nodeId);
      if (isReconnecting(node, snapshot.silenceCountsFrom, now)) return true;
      return node?.reportsFault === true && PROVEN_STATES.includes(node.state);
    });
}

/** Whether a later batch has started since the canaries finished, which means that they were already evaluated. */
function isPast(canaries: readonly RolloutNodeFacts[], { nodes }: RolloutSnapshot): boolean {
  const ended = lastEnd(canaries);
  return nodes.some((row) => row.batchIndex > 0 && row.attemptCount > 0 && (row.startedAt ?? 0) >= ended);
}

/** Evaluates canaries that have finished and have no verdict yet. */
function evaluate(canaries: readonly RolloutNodeFacts[], { snapshot, controls, now }: DecisionContext): BatchVerdict {
  const acknowledgedAt = controls.resume?.createdAt ?? Number.NEGATIVE_INFINITY;
  const failures = canaries.filter((row) => isFailure(row));
  const unseen = failures.filter((row) => (row.endedAt ?? 0) > acknowledgedAt);
  // Further observation cannot change a failure, so the rollout stops at once.
  if (unseen.length > 0) return { kind: 'stop', reason: failedReason(unseen) };
  const proven = canaries.filter((row) => row.status === 'succeeded' && row.statusReason !== 'left_stopped');
  if (proven.length === 0) {
    const acknowledged = controls.resume !== null && acknowledgedAt >= lastEnd(canaries);
    return acknowledged ? GO : { kind: 'stop', reason: reason('canary_not_proven') };
  }
  const until = lastEnd(canaries) + OBSERVATION_FACTOR * snapshot.rollout.healthWaitMs;
  if (now < until) {
    return { kind: 'wait', reasons: [reason('canary_observation', { until: isoTime(until) })], until };
  }
  if (acknowledgedAt >= until) return GO;
  const awaited = unobserved(proven, snapshot, now);
  if (awaited.length > 0) {
    return { kind: 'wait', reasons: [reason('agent_reconnecting', {}, awaited)], until: now + RECONNECT_POLL_MS };
  }
  const unhealthy = unhealthyReason(proven, snapshot);
  return unhealthy ? { kind: 'stop', reason: unhealthy } : GO;
}

/** The reason for an ongoing pause, with current data; null when the code is not a canary reason. */
export function canaryPauseReason(code: string, { snapshot }: Pick<DecisionContext, 'snapshot'>): Reason | null {
  const canaries = snapshot.nodes.filter((row) => row.batchIndex === 0);
  const failures = canaries.filter(isFailure);
  if (code === 'canary_failed') return failures.length > 0 ? failedReason(failures) : reason('failures_retried');
  if (code === 'canary_not_proven') return reason(code);
  if (code === 'canary_unhealthy') return unhealthyReason(canaries, snapshot) ?? reason(code);
  return null;
}

/** The approval that the second batch is waiting for. */
function approvalMissing({ approvalBarredFor }: RolloutSnapshot['rollout']): Reason[] {
  const waiting = reason('waiting_for_approval');
  return approvalBarredFor ? [waiting, reason('second_person_needed', { creator: approvalBarredFor })] : [waiting];
}

/**
 * Upgrades and observes `canary_size` random nodes, then the rest as `rolling`. A breaking migration needs approval.
 */
export const canary: RolloutStrategy = {
  hasCanaries: true,
  inOneBatch: false,
  shuffled: true,
  stopsOnHaltedChain: true,
  beforeBatch: (context, batchIndex) => {
    if (batchIndex === 0) return GO;
    const { snapshot, controls } = context;
    const canaries = endedCanaries(snapshot);
    // A canary with a pending retry has not passed yet. The gates say why it has not started.
    if (canaries === null) return { kind: 'wait', reasons: [], until: null };
    const verdict = isPast(canaries, snapshot) ? GO : evaluate(canaries, context);
    if (verdict.kind !== 'go' || snapshot.rollout.migrationType !== 'breaking') return verdict;
    if (approvalCounts(snapshot, controls.approval)) return GO;
    return { kind: 'wait', reasons: approvalMissing(snapshot.rollout), until: null };
  },
};
