import { FAILURE_CLASSES, type FailureClass } from '../../attempt/failure-class.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import { type DecisionContext, isFailure, isForced, latestFailure } from '../snapshot/decision-context.ts';
import type { RolloutFacts, RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';

/** What the threshold compares. */
export interface FailureCounts {
  /** Rows with a started attempt. Skipped and offline nodes are not counted. */
  readonly attempted: number;
  /** Failures that no resume has acknowledged. */
  readonly failed: number;
}

/**
 * Counts attempted nodes, and failures since the latest resume. A resume stores the count that it acknowledged, but a
 * retried node may have left that count while another one failed. So failures that finished after the resume are
 * counted too, and the greater number is used.
 */
export function countFailures(rows: readonly RolloutNodeFacts[], resume: RolloutControl | null): FailureCounts {
  const attempted = rows.filter((row) => row.attemptCount > 0).length;
  const failures = rows.filter(isFailure);
  if (resume === null) return { attempted, failed: failures.length };
  const later = failures.filter((row) => (row.endedAt ?? 0) > resume.createdAt).length;
  const beyond = resume.failuresAcknowledged === null ? 0 : failures.length - resume.failuresAcknowledged;
  return { attempted, failed: Math.max(later, beyond) };
}

/**
 * The rows that the threshold counts. With failure classes, infrastructure failures say nothing about the release and
 * count neither as failures nor as attempts. Without them, every row counts.
 */
function countedRows(rows: readonly RolloutNodeFacts[], { failureClasses }: Pick<RolloutFacts, 'failureClasses'>) {
  if (!failureClasses) return rows;
  return rows.filter((row) => !isFailure(row) || row.failureClass !== 'infrastructure');
}

/** What the threshold of this rollout compares now. */
export function countedFailures(
  { nodes, rollout, succeededNotLoaded = 0 }: RolloutSnapshot,
  resume: RolloutControl | null,
): FailureCounts {
  const { attempted, failed } = countFailures(countedRows(nodes, rollout), resume);
  return { attempted: attempted + succeededNotLoaded, failed };
}

/** Each failure class as a message fragment. */
const CLASS_TEXTS: Readonly<Record<FailureClass, string>> = {
  artifact: 'the artifact (download, checksum, signature or dry start): the release itself is not usable',
  node: 'the node itself: the release did not work there',
  infrastructure: 'the infrastructure (agent, disk, network or timeout)',
  state: 'a failed rollback, which needs manual recovery',
};

/**
 * The reason for a failure class that exceeds its limit; null when none does, or the rollout has no failure classes. It
 * applies however few nodes were attempted, since one failure can prove that the artifact is broken.
 */
function classReason({ snapshot, controls }: DecisionContext): Reason | null {
  const limits = snapshot.rollout.failureClasses;
  if (!limits) return null;
  for (const kind of FAILURE_CLASSES) {
    if (kind === 'node') continue;
    const rows = snapshot.nodes.filter((row) => isFailure(row) && row.failureClass === kind);
    const since = controls.resume?.createdAt ?? Number.NEGATIVE_INFINITY;
    const failed = rows.filter(({ endedAt }) => (endedAt ?? 0) > since);
    if (failed.length <= limits[kind]) continue;
    const params = {
      class: kind,
      failed: failed.length,
      limit: limits[kind],
      by: CLASS_TEXTS[kind],
      ...latestFailure(failed),
    };
    return reason(
      'failure_class_limit',
      params,
      failed.map(({ nodeId }) => nodeId),
    );
  }
  return null;
}

/** The reason for exceeding the failure ratio, with the current counts. */
function ratioReason({ snapshot, controls }: DecisionContext): Reason {
  const { attempted, failed } = countedFailures(snapshot, controls.resume);
  return reason('failure_threshold_exceeded', {
    failed,
    attempted,
    threshold: snapshot.rollout.failureThreshold,
    ...latestFailure(countedRows(snapshot.nodes, snapshot.rollout)),
  });
}

/** The reason for exceeding the absolute limit, with the current counts. */
function maxFailuresReason({ snapshot, controls }: DecisionContext): Reason {
  const { failed } = countedFailures(snapshot, controls.resume);
  return reason('max_failures_exceeded', {
    failed,
    limit: snapshot.rollout.maxFailures ?? 0,
    ...latestFailure(countedRows(snapshot.nodes, snapshot.rollout)),
  });
}

/**
 * The reason that too many nodes have failed, or null. Evaluated over the whole rollout whenever a node finishes, not
 * only at the end of a batch. `force` overrides it.
 */
export function thresholdBreach(context: DecisionContext): Reason | null {
  if (isForced(context)) return null;
  const { failureThreshold, maxFailures, minAttempted } = context.snapshot.rollout;
  const ofClass = classReason(context);
  if (ofClass) return ofClass;
  const { snapshot, controls } = context;
  const { attempted, failed } = countedFailures(snapshot, controls.resume);
  if (failed === 0) return null;
  if (maxFailures !== null && failed > maxFailures) return maxFailuresReason(context);
  if (attempted >= minAttempted && failed / attempted > failureThreshold) return ratioReason(context);
  return null;
}
