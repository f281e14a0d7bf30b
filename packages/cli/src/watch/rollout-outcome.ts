import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { missedText } from '@hoodcloud/contracts/http/signing-text';
import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import { downtimeText } from '@hoodcloud/contracts/http/timeline-text';
import { advisedControls } from '@hoodcloud/contracts/http/view-text';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { conditionOf } from './read-conditions.ts';

/** How a watch ends: the outcome, and the operator's next step. */
export interface WatchEnd {
  readonly exitCode: ExitCode;
  readonly sentence: string;
  readonly next: string | null;
  readonly cost?: string;
}

/**
 * The outcome if the rollout has finished or needs an operator; null while it is still progressing.
 * @param wanted what the command was asked for; only that is a success
 */
export function outcomeOf(
  rollout: RolloutDetail,
  wanted: RolloutDirection = 'upgrade',
  nodes: readonly RolloutNodeView[] = [],
): WatchEnd | null {
  const needed = conditionOf('NeedsOperator', rollout);
  if (needed.status === 'true') return { exitCode: EXIT.needsPerson, ...adviceOf(rollout, needed.reason) };
  const { status, reason } = conditionOf('Succeeded', rollout, nodes);
  if (status === 'unknown') return null;
  const why = reason ? ` ${reason.sentence}` : '';
  if (status === 'true') return { exitCode: EXIT.done, sentence: `Completed.${why}`, next: null };
  const next = `hoodctl rollout nodes ${rollout.id}`;
  // After a retry, the reason is a moment ahead of the status.
  if (rollout.status === 'rolled_back' || reason?.code === 'rollback_completed') {
    if (reason?.params.keeps_node_down)
      return { exitCode: EXIT.failed, sentence: `Rolled back with problems.${why}`, next };
    return { exitCode: wanted === 'rollback' ? EXIT.done : EXIT.failed, sentence: `Rolled back.${why}`, next: null };
  }
  const retry = reason?.params.not_upgraded ? `hoodctl rollout retry ${rollout.id} NODE` : next;
  if (rollout.status === 'completed')
    return { exitCode: EXIT.failed, sentence: `Completed with problems.${why}`, next: retry };
  return { exitCode: EXIT.failed, sentence: `${rollout.status === 'canceled' ? 'Canceled' : 'Failed'}.${why}`, next };
}

/** What the operator is asked to do. */
function adviceOf(rollout: RolloutDetail, why: ReasonView | null): Omit<WatchEnd, 'exitCode'> {
  const { id, status } = rollout;
  const order = (command: string) => `hoodctl rollout ${command} ${id}`;
  if (why?.code === 'not_started') return { sentence: 'Not started.', next: order('start') };
  if (why && status !== 'paused') return { sentence: why.sentence, next: order('approve') };
  // The reason of a pause stays as it was stored.
  const retried = rollout.why.find(({ code }) => code === 'failures_retried');
  const check = `${order('nodes')}   (see how the retries have ended, then resume)`;
  if (retried) return { sentence: `Paused. ${retried.sentence}`, next: check };
  const rollback = advisedControls(rollout).includes('rollback') ? 'rollback, ' : '';
  const retry = rollout.failed_nodes > 0 ? 'retry NODE, ' : '';
  const steps: Readonly<Record<string, string>> = {
    rollback_failed: `${order('logs')} NODE   (then retry, resume or cancel)`,
    paused_by_operator: `${order('resume')}   (or ${rollback}cancel)`,
    health_check_stalled: `${order('nodes')}   (see why, then wait, or ${rollback}cancel or force NODE)`,
  };
  return {
    sentence: why ? `Paused. ${why.sentence}` : 'Paused.',
    next: steps[why?.code ?? ''] ?? `${order('nodes')}   (see why, then ${retry}${rollback}cancel or resume)`,
  };
}

/** What follows "Completed.": the warnings of its nodes, and how long they stay watched. */
export function afterCheckText(nodes: readonly RolloutNodeView[], now: Date): string {
  return warningText(nodes) + watchText(nodes, now);
}

function warningText(nodes: readonly RolloutNodeView[]): string {
  const [first, ...others] = nodes.flatMap(({ node_name: name, why }) =>
    why.flatMap(({ params: { warning } }) => (warning === undefined ? [] : { name, warning })),
  );
  if (first === undefined) return '';
  const more = others.length === 0 ? '' : ` See also ${someNames(others.map(({ name }) => name))}.`;
  return ` Warning for ${first.name}: ${first.warning}.${more}`;
}

function watchText(nodes: readonly RolloutNodeView[], now: Date): string {
  const until = nodes.reduce((last, node) => Math.max(last, Date.parse(node.watched_until ?? '') || 0), 0);
  const minutes = Math.ceil((until - now.getTime()) / 60_000);
  if (minutes <= 0) return '';
  return ` The nodes are watched for ${renderDuration(minutes * 60_000)} more; a failure opens an incident.`;
}

/** What the nodes' latest attempts cost, undone ones included; empty if no node was stopped or no figure would be true. */
export function costText(nodes: readonly RolloutNodeView[]): string {
  const stopped = nodes.filter(({ downtime_ms, status }) => downtime_ms || status === 'failed');
  const longest = stopped.reduce((most, node) => Math.max(most, node.downtime_ms ?? 0), 0);
  if (longest === 0 || nodes.some(hasUnknownDowntime)) return '';
  const counted = stopped.flatMap(({ missed }) => missed ?? []);
  // The new release may have run for most of that time.
  const wasUndone = stopped.some(({ status, downtime_ms }) => status === 'failed' && downtime_ms === longest);
  const time = `Longest time from stop to ${wasUndone ? 'the start of the restored release' : 'process start'}: ${downtimeText(longest)}.`;
  if (counted[0] === undefined) return time;
  const { unit } = counted[0];
  const count = counted.reduce((sum, one) => sum + one.count, 0);
  const isPartial = counted.length < stopped.length || counted.some(({ at_least }) => at_least);
  // The last node's count arrives a few seconds after the rollout's end.
  if (isPartial && count === 0) return `${time} Missed ${unit}s are not counted yet; see hoodctl rollout nodes.`;
  // What a validator misses while one of its sentries restarts is in nobody's count.
  return `${time} Missed while the validators themselves were being changed: ${missedText({ unit, count, at_least: isPartial })}.`;
}

/** A node that was not restored may still be down, and one that was not measured may have been down the longest. */
function hasUnknownDowntime({ status, upgrade_phase, downtime_ms, left_stopped }: RolloutNodeView): boolean {
  if (status === 'failed') return upgrade_phase !== 'ROLLED_BACK';
  return status === 'succeeded' && downtime_ms === null && !left_stopped;
}
