import { nextStepOf } from '@hoodcloud/domain/explain/waiting-reasons';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { weeklyWindowText } from '@hoodcloud/domain/time/weekly-window';
import type { ReasonView } from '../common/fields.ts';
import type { ChainView } from './chains.ts';
import type { ForkProgress } from './fork.ts';
import { type Fact, migrationText, nodesText } from './plan-text.ts';
import type { RolloutBatchesView, RolloutNodeView } from './rollout-node-views.ts';
import type { RolloutDetail, RolloutView } from './rollout-views.ts';

const NAMED_VERSIONS = 3;

/** The version change, such as `v1 → v2` or `v1, v1.1 → v2`. A rollback returns each node to its previous version. */
export function versionsOf(rollout: RolloutView & Partial<Pick<RolloutDetail, 'source_versions'>>): string {
  const all = rollout.source_versions ?? [];
  const named = all.length > NAMED_VERSIONS ? `${all[0]} … ${all.at(-1)}` : all.join(', ');
  const { target_version: target, direction } = rollout;
  const source = named || rollout.source_version;
  if (direction === 'rollback') return source ? `${target} → ${source} (rollback)` : `rollback of ${target}`;
  return source ? `${source} → ${target}` : `to ${target}`;
}

/** `, 2 failed`, or nothing for a count of 0. */
export function andCount(count: number, what: string): string {
  return count > 0 ? `, ${count} ${what}` : '';
}

/** The rollout's progress, e.g. `3 of 4 succeeded, 1 failed`. */
export function progressOf(rollout: RolloutView): string {
  const { succeeded_nodes: succeeded, failed_nodes: failed, skipped_nodes: skipped, total_nodes: total } = rollout;
  if (total === 0) return 'the nodes are chosen when it starts';
  const rest = andCount(failed, 'failed') + andCount(skipped, 'skipped');
  if (rollout.direction === 'rollback') {
    const back = total - succeeded - failed - skipped - rollout.pending_nodes;
    const left = andCount(succeeded, `still on ${rollout.target_version}`);
    return `${back} of ${total} rolled back${left}${rest}`;
  }
  return `${succeeded} of ${total} succeeded${rest}`;
}

/** The name of a batch: its number, counted from 1, or `canary`. */
export function batchName(rollout: Pick<RolloutView, 'strategy'>, batchIndex: number): string {
  return rollout.strategy === 'canary' && batchIndex === 0 ? 'canary' : String(batchIndex + 1);
}

/** The node's batch: `-` for none, and `3 late` for a node that was added during the rollout. */
export function nodeBatchName(
  rollout: Pick<RolloutView, 'strategy'>,
  { batch_index, late }: Pick<RolloutNodeView, 'batch_index' | 'late'>,
): string {
  if (batch_index < 0) return '-';
  return `${batchName(rollout, batch_index)}${late ? ' late' : ''}`;
}

type BatchRangeView = RolloutBatchesView['items'][number];

/** `canary`, `batch 3`, `batches 4 to 90`, or `skipped`. */
export function batchRangeName(rollout: Pick<RolloutView, 'strategy'>, range: BatchRangeView): string {
  const { first_batch: first, last_batch: last } = range;
  if (first < 0) return 'skipped';
  if (first !== last) return `batches ${first + 1} to ${last + 1}`;
  const name = batchName(rollout, first);
  return name === 'canary' ? name : `batch ${name}`;
}

/** A status that nodes are counted by. Until a rollback is requested, only a failure rolls a node back. */
export function countedStatusText({ direction }: Pick<RolloutView, 'direction'>, status: string): string {
  return status === 'rolled_back' && direction === 'upgrade' ? 'failed and rolled back' : status.replaceAll('_', ' ');
}

/** `4 in progress, 6 succeeded` */
export function batchCountsText(rollout: RolloutView, { counts }: BatchRangeView): string {
  return counts.map(({ status, nodes }) => `${nodes} ${countedStatusText(rollout, status)}`).join(', ');
}

/** The node's staging state, e.g. `staged` or `not ready: the disk is full`; null if the rollout does not stage it any more. */
export function stagedText({
  staged,
  online,
  status,
}: Pick<RolloutNodeView, 'staged' | 'online' | 'status'>): string | null {
  if (staged === null) return null;
  const { state, goal, error } = staged;
  if (state === 'activated') return 'swapped at the height';
  if (status !== 'pending' && status !== 'skipped') return null;
  if (state === 'armed' && goal !== 'armed') return online ? 'armed, being disarmed' : 'armed, unreachable';
  if (state === null) return online ? 'waiting' : 'not ready: its agent is offline';
  if (state === 'not_ready') return `not ready: ${error ?? 'unknown reason'}`;
  const text = state === 'unstaged' ? 'removed' : state;
  return error === null ? text : `${text}: ${error}`;
}

/** How far away a fork is, e.g. `in about 12 min, 120 blocks to go`. */
export function forkCountdownText({ phase, height, chain_height, expected_at }: ForkProgress, now: Date): string {
  // Our nodes alone cannot show that the chain has halted too.
  if (phase !== 'before') return phase === 'halted' ? 'reached, and no later block is seen' : 'the chain has continued';
  if (chain_height === null) return "no node reports the chain's height";
  const blocks = height - chain_height;
  const toGo = `${blocks.toLocaleString('en')} ${blocks === 1 ? 'block' : 'blocks'} to go`;
  const ms = expected_at === null ? 0 : Date.parse(expected_at) - now.getTime();
  return ms > 0 ? `in about ${renderDuration(ms)}, ${toGo}` : toGo;
}

/** The API allows the rollback of a fork that its chain has abandoned, but that is never the usual next step. */
export function advisedControls(rollout: RolloutDetail): RolloutDetail['legal_controls'] {
  return rollout.legal_controls.filter((control) => control !== 'rollback' || isFork(rollout) === false);
}

/** Null if unknown: agents can also swap at a height that the chain runs through. */
function isFork({ activation, fork }: RolloutDetail): boolean | null {
  if (fork || activation === 'plan') return true;
  return activation === 'rollout' ? false : null;
}

/** These count only some of a fork's nodes, or name only one. */
const SAID_BY_THE_FORK: readonly string[] = ['staging_nodes', 'armed_for_height', 'armed_with_earlier_release'];

/** The reasons that add something to the verdict of the rollout's fork. */
export function besideFork(reasons: readonly ReasonView[], fork: ForkProgress | null | undefined): ReasonView[] {
  return reasons.filter(({ code }) => !fork || !SAID_BY_THE_FORK.includes(code));
}

/** How many nodes are ready for what the fork needs of them now, e.g. `3 of 4 nodes ready`. */
export function forkReadinessText({ phase, height, nodes, readiness: { ready, total } }: ForkProgress): string {
  // A stopped standby is ready while it is only armed, has the release on older data, or has failed and was replaced.
  const isBefore = (reached: number | null): boolean => phase === 'after' && reached !== null && reached <= height;
  const hasStandby = nodes.some(
    (node) => node.ready && (node.stage === 'armed' || node.status === 'failed' || isBefore(node.height)),
  );
  const word = hasStandby ? 'ready' : { before: 'ready', halted: 'swapped', after: 'crossed' }[phase];
  return `${ready.toLocaleString('en')} of ${total.toLocaleString('en')} ${total === 1 ? 'node' : 'nodes'} ${word}`;
}

/** The messages of the reasons, on one line. */
export function messagesOf(reasons: readonly ReasonView[]): string {
  return [...new Set(reasons.map(({ sentence }) => sentence))].join(' ');
}

/** Why a rollout's node has its status, or what went wrong after it succeeded. */
export function nodeMessagesOf({ why, regression, problem }: RolloutNodeView): string {
  return (regression ?? problem)?.sentence ?? messagesOf(why);
}

/**
 * What an operator can do about these reasons; null if no action is needed.
 * @param controls those that the rollout or group accepts now
 */
export function nextStep(reasons: readonly ReasonView[], controls?: readonly string[]): string | null {
  const steps = reasons.flatMap(({ code }) => nextStepOf(code, controls?.includes('rollback')) ?? []);
  return steps.find((step) => !step.startsWith('Nothing')) ?? null;
}

/** How old a release of a chain must be, in words. */
export function cooldownText(trust: ChainView['trust']): string | undefined {
  if (!trust) return undefined;
  const { minimum_release_age_hours: hours } = trust;
  return hours === null || hours === 0
    ? 'none: a release of any age is allowed'
    : `a release must be at least ${hours} h old`;
}

/** Who approves a chain's rollouts before their first node, in words. */
export function startApprovalText(trust: ChainView['trust']): string | undefined {
  if (!trust) return undefined;
  return trust.approvals === null ? 'no approval required' : 'someone other than the creator must approve';
}

/** Where a chain's artifacts may come from, in words. */
export function originsText(trust: ChainView['trust']): string | undefined {
  return trust ? (trust.allowed_origins?.join(', ') ?? 'anywhere') : undefined;
}

/** An upgrade that was undone is stored as `failed` or as `rolled_back`, depending on who noticed. Both read the same. */
export function attemptStatusText(node: {
  status: string;
  upgrade_phase: unknown;
  status_reason: ReasonView | null;
}): string {
  const { code, params } = node.status_reason ?? {};
  const isUndone = node.upgrade_phase === 'ROLLED_BACK' && params?.direction !== 'rollback';
  if (isUndone && code === 'upgrade_untouched') return 'failed, unchanged';
  const hasFailed = code === 'health_failed' || (code === 'upgrade_rolled_back' && node.status === 'rolled_back');
  return isUndone && hasFailed ? 'failed, rolled back' : node.status.replaceAll('_', ' ');
}

/** The settings of a rollout. */
export function rolloutFacts(rollout: RolloutDetail): Fact[] {
  const { strategy, canary_size: canaries, upgrade_id: manifest, manifest_drift: drift } = rollout;
  const first = strategy === 'canary' ? `${canaries} ${canaries === 1 ? 'canary' : 'canaries'} first, then ` : '';
  const stale =
    drift === 'changed' || drift === 'missing' ? ` (${drift} since creation; the rollout uses its stored copy)` : '';
  const swap = rollout.activation === 'rollout' ? '' : ', where each agent swaps the binary by itself';
  return [
    ['Strategy', strategy === 'all_at_once' ? 'all at once' : `${first}${nodesText(rollout.batch_size)} at a time`],
    [
      'Health check',
      rollout.skip_validation ? 'skipped' : `each node is observed for ${renderDuration(rollout.health_wait_ms)}`,
    ],
    ['Starts at', rollout.start_at ?? undefined],
    ['At height', rollout.start_at_height === null ? undefined : `${rollout.start_at_height}${swap}`],
    ['Windows', rollout.windows?.map(weeklyWindowText).join('; ')],
    ['Staging', rollout.stage ? 'every node downloads the release in advance' : undefined],
    ['Failed nodes', rollout.retry_failed ? 'retried' : undefined],
    ['Late nodes', rollout.late_nodes === 'include' ? 'upgraded last' : undefined],
    ['Data migration', migrationText(rollout.migration_type, isFork(rollout))],
    ['Recovery plan', rollout.recovery_plan ?? undefined],
    ['Manifest', manifest === null ? undefined : manifest + stale],
  ];
}

/** How many nodes have failed, and when that pauses the rollout. */
export function thresholdText(rollout: RolloutDetail): string {
  const { counted_failures: failed, failure_threshold: share, min_attempted: least, max_failures: most } = rollout;
  const soFar = failed === 0 ? '' : `${failed} of ${nodesText(rollout.attempted_nodes)} failed so far. `;
  if (rollout.threshold_ignored)
    return `${soFar}The threshold is ignored: the rollout continues regardless of failures.`;
  if (most === 0 || (share === 0 && least <= 1)) return `${soFar}Pauses at the first failure.`;
  const from = least > 1 ? ` once ${least} were attempted` : '';
  const absolute = most === null ? '' : `, or more than ${nodesText(most)}`;
  return `${soFar}Pauses if more than ${Math.round(share * 1000) / 10} % fail${from}${absolute}.`;
}

/** Why a completed rollout has not succeeded; null if it has, or is not completed. */
export function shortfallOf({
  status,
  conditions,
}: Pick<RolloutView, 'conditions'> & { readonly status: string | null }): ReasonView | null {
  const succeeded = conditions?.find(({ type }) => type === 'Succeeded');
  return status === 'completed' && succeeded?.status === 'false' ? succeeded.reason : null;
}

/** A rollout, a group or one of its components. */
export type WithOutcome = Pick<RolloutView, 'conditions'> & { readonly status: string };

export function rolloutStatusText(rollout: WithOutcome): string {
  return shortfallOf(rollout) ? 'completed with problems' : rollout.status.replace('_', ' ');
}
