import { type Reason, type ReasonCode, reason } from '../../reasons/reasons.ts';
import { hasUnknownOutcome, isFailure } from '../snapshot/decision-context.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { RolloutNodeFacts, RolloutSnapshot, TroubledNode } from '../snapshot/rollout-snapshot.ts';

type Rows = readonly RolloutNodeFacts[];
type End = Extract<RolloutDecision, { kind: 'finish' }>;

/** The most nodes that a message names. The rest are counted. */
const NAMED_IN_MESSAGE = 10;

const BEFORE_FORK = ['stopped_before_fork', 'fork_not_crossed'] as const;

/** A node that was skipped for one of these reasons does not need the upgrade, or not yet. */
const NOT_NEEDED: readonly string[] = [
  ...BEFORE_FORK,
  'already_at_target',
  'node_removed',
  'node_type_mismatch',
  'binary_missing',
  'release_replaced',
] satisfies ReasonCode[];

const SKIP_LABELS: Readonly<Record<string, string>> = {
  agent_offline: 'offline',
  agent_outdated: 'with an outdated agent',
  never_joined: 'never joined',
  node_ineligible: 'in an ineligible state',
  node_observe_only: 'read-only',
  node_pending_approval: 'waiting for approval',
  node_quarantined: 'quarantined',
  node_pinned: 'pinned',
  runtime_mismatch: 'with another runtime',
  no_artifact_for_runtime: 'without an artifact for the runtime',
  no_artifact_for_platform: 'without an artifact for the platform',
  earlier_component_skipped: 'skipped for an earlier component',
  earlier_component_failed: 'with a failed earlier component',
  source_version_mismatch: 'not on a required version',
  failed_this_version: 'failed this version before',
  crossed_with_earlier_release: 'crossed with the earlier release',
  skipped_by_operator: 'skipped by an operator',
  outcome_unknown: 'unreachable during the attempt',
  attempt_not_started: 'unreachable before the attempt',
} satisfies Partial<Record<ReasonCode, string>>;

/** Whether a node that was skipped for this reason is left without an upgrade that was meant for it. */
export function needsUpgrade(skipReason: string | null | undefined): boolean {
  return typeof skipReason === 'string' && !NOT_NEEDED.includes(skipReason);
}

function named(rows: Rows): string {
  const names = rows.slice(0, NAMED_IN_MESSAGE).map(({ nodeId }) => nodeId);
  return [...names, ...(rows.length > names.length ? [`${rows.length - names.length} more`] : [])].join(', ');
}

/** A labelled list of nodes as one sentence; nothing when there are none. */
function listed(label: string, rows: Rows): string[] {
  return rows.length === 0 ? [] : [`${label}: ${named(rows)}.`];
}

function detail(sentences: readonly string[]): Reason['params'] {
  return sentences.length === 0 ? {} : { detail: sentences.join(' ') };
}

const LEFT_STOPPED = 'Left stopped, without a health check';
const isLeftStopped = (row: RolloutNodeFacts): boolean => row.statusReason === 'left_stopped';
const isLeftOut = (row: RolloutNodeFacts): boolean => row.status === 'skipped' && needsUpgrade(row.statusReason);

/** Such a node counts as succeeded, although it has never run the release that its next start will. */
function leftStopped(rows: Rows): string[] {
  const stopped = rows.filter((row) => row.status === 'succeeded' && isLeftStopped(row));
  const warning = 'The upgrade has failed on other nodes, so roll it back before you rely on a stopped one.';
  const isSuspect = stopped.length > 0 && rows.some(isFailure);
  return [...listed(LEFT_STOPPED, stopped), ...(isSuspect ? [warning] : [])];
}

/** Names every node that does not simply run the release, and counts the skipped ones that still need it. */
function exceptions(rows: Rows, troubled: readonly TroubledNode[] = []): Reason['params'] {
  const left = rows.filter(isLeftOut);
  const regressedIds = new Set(troubled.flatMap(({ nodeId, regressedAt }) => (regressedAt === null ? [] : nodeId)));
  const regressed = rows.filter((row) => row.status === 'succeeded' && regressedIds.has(row.nodeId));
  const endedAs = (...codes: readonly string[]): Rows => rows.filter((row) => codes.includes(row.statusReason ?? ''));
  const others = [
    ...listed('Failed', rows.filter(isFailure)),
    ...listed('Went wrong after a health check', regressed),
    ...listed('Down since before a fork, and left on the binary that syncs to it', endedAs(...BEFORE_FORK)),
    ...listed('Not confirmed by a block, because the chain had halted', endedAs('passed_on_halted_chain')),
    ...listed('Accepted without a passed health check', endedAs('passed_by_operator')),
    ...leftStopped(rows),
  ];
  if (left.length === 0) return detail(others);
  const labelOf = ({ statusReason }: RolloutNodeFacts) => SKIP_LABELS[statusReason ?? ''] ?? 'not started';
  const causes = [...new Set(left.map(labelOf))].map((label) => {
    const group = left.filter((row) => labelOf(row) === label);
    return `${group.length} ${label} (${named(group)})`;
  });
  const subject = left.length === 1 ? '1 skipped node still needs' : `${left.length} skipped nodes still need`;
  return { not_upgraded: left.length, ...detail([`${subject} the upgrade: ${causes.join(', ')}.`, ...others]) };
}

/** The reason of an upgrade in which every node has ended. */
export function allNodesEnded(rows: Rows, troubled?: readonly TroubledNode[]): Reason {
  return reason('all_nodes_ended', {
    succeeded: rows.filter((row) => row.status === 'succeeded').length,
    failed: rows.filter(isFailure).length,
    skipped: rows.filter((row) => row.status === 'skipped').length,
    ...exceptions(rows, troubled),
  });
}

function noEligibleTargets(rows: Rows): Reason {
  return reason('no_eligible_targets', exceptions(rows));
}

/** How an upgrade ends whose nodes are all done, with failures within the threshold, forced or acknowledged. */
export function endOfUpgrade({ nodes, troubled }: RolloutSnapshot): End {
  const needsNothing = ({ statusReason: why }: RolloutNodeFacts): boolean =>
    why === 'already_at_target' || why === 'stopped_before_fork';
  const isHandedOver = ({ statusReason: why }: RolloutNodeFacts): boolean =>
    why === 'release_replaced' || why === 'crossed_with_earlier_release';
  if (nodes.every((row) => row.status === 'skipped')) {
    if (nodes.some(isHandedOver)) return { kind: 'finish', status: 'canceled', reason: reason('fork_handed_over') };
    // Skipping every node is not a success, unless they all ran the target already or stay armed with it.
    if (nodes.length === 0 || !nodes.every(needsNothing))
      return { kind: 'finish', status: 'failed', reason: noEligibleTargets(nodes) };
  }
  // However many failures are tolerated, a release that no node runs has not been rolled out.
  const hasArrived = nodes.some((row) => needsNothing(row) || (row.status === 'succeeded' && !isLeftStopped(row)));
  const hasFailed = !hasArrived && nodes.some((row) => isFailure(row) || isLeftOut(row));
  return { kind: 'finish', status: hasFailed ? 'failed' : 'completed', reason: allNodesEnded(nodes, troubled) };
}

/** Adds to the reason of a cancel the nodes whose attempt it did not wait for, and those that were never checked. */
export function withUnknownOutcomes({ code, params }: Reason, rows: Rows): Reason {
  return reason(code, {
    ...params,
    ...detail([...listed('Outcome unknown, agent unreachable', rows.filter(hasUnknownOutcome)), ...leftStopped(rows)]),
  });
}

/** An upgrade that has failed for one of these reasons may have left the new version installed. */
export const NOT_UNDONE: readonly string[] = [
  'agent_unreachable',
  'health_check_abandoned',
  'failed_rollback',
] satisfies ReasonCode[];

/** No request for a rollback covers such a node. */
export function isNotUndone(row: Pick<RolloutNodeFacts, 'status' | 'attemptDirection' | 'statusReason'>): boolean {
  return row.status === 'failed' && row.attemptDirection === 'upgrade' && NOT_UNDONE.includes(row.statusReason ?? '');
}

const isInDoubt = (row: RolloutNodeFacts): boolean => hasUnknownOutcome(row) || isNotUndone(row);

/** Nodes that are not rolled back: they run the new version, or their version is unknown. */
function notRolledBack(rows: Rows): Rows {
  return rows.filter(
    (row) =>
      row.status === 'succeeded' || isInDoubt(row) || (row.status === 'failed' && row.attemptDirection === 'rollback'),
  );
}

/** For a node that is not rolled back: whether no rollback command ever reached it. */
function isUntouched(row: RolloutNodeFacts): boolean {
  return row.status === 'succeeded' || row.statusReason === 'agent_offline';
}

/** Whether a rollback left nodes behind, and none of them because its rollback was tried and failed. */
export function leftOnlySilentNodes(rows: Rows): boolean {
  const left = notRolledBack(rows);
  return left.length > 0 && !left.some(isFailedRollback);
}

/** Whether the node's rollback was tried and failed. */
export function isFailedRollback(row: RolloutNodeFacts): boolean {
  return row.status === 'failed' && row.attemptDirection === 'rollback' && !isUntouched(row);
}

/** The reason of a rollback that has paused at a failure. */
export function rollbackFailed(rows: Rows): Reason {
  return reason(
    'rollback_failed',
    detail([
      ...listed('Rollback failed', rows.filter(isFailedRollback)),
      ...listed('Still on the new version', notRolledBack(rows).filter(isUntouched)),
    ]),
  );
}

function rolledBack(rows: Rows): Rows {
  return rows.filter((row) => row.status === 'rolled_back' && row.attemptDirection === 'rollback');
}

function rollbackIncomplete(rows: Rows): Reason {
  const left = notRolledBack(rows);
  const failed = left.filter(isFailedRollback);
  const sentences = [
    ...listed('Still on the new version', left.filter(isUntouched)),
    ...listed('Rollback failed', failed),
    ...listed('May be on the new version', left.filter(isInDoubt)),
    ...listed(LEFT_STOPPED, rolledBack(rows).filter(isLeftStopped)),
  ];
  const ids = left.map(({ nodeId }) => nodeId);
  return reason('rollback_incomplete', { count: left.length, ...detail(sentences) }, ids);
}

function rollbackCompleted(rows: Rows): Reason {
  // Earlier releases ended a rollback like this despite such nodes.
  const [back, unsure] = [rolledBack(rows), rows.filter(isNotUndone)];
  const undone = rows.filter(
    (row) => row.attemptDirection === 'upgrade' && row.phase === 'ROLLED_BACK' && !unsure.includes(row),
  );
  return reason('rollback_completed', {
    count: back.length,
    ...detail([
      ...listed('Already back after a failed upgrade', undone),
      ...listed('May be on the new version', unsure),
      ...listed(LEFT_STOPPED, back.filter(isLeftStopped)),
    ]),
  });
}

export function endOfRollback({ nodes }: RolloutSnapshot): End {
  if (notRolledBack(nodes).length > 0) return { kind: 'finish', status: 'failed', reason: rollbackIncomplete(nodes) };
  return { kind: 'finish', status: 'rolled_back', reason: rollbackCompleted(nodes) };
}

/** Final reasons that summarize the rows. They are recomputed when a retry or a late report changes a row. */
export const SUMMARIES: Readonly<Partial<Record<ReasonCode, typeof allNodesEnded>>> = {
  all_nodes_ended: allNodesEnded,
  no_eligible_targets: noEligibleTargets,
  rollback_completed: rollbackCompleted,
  rollback_incomplete: rollbackIncomplete,
};
