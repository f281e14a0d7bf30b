import { isInFlight, type NodeUpgradeStatus } from '../../state/node-upgrade-status.ts';
import {
  CONTROL_LEGAL_IN,
  type EffectiveControls,
  effectiveControls,
  type RolloutControlKind,
} from '../../state/rollout-control.ts';
import { isEndedRollout, type RolloutDirection, type RolloutStatus } from '../../state/rollout-status.ts';
import type { MigrationType, RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import { startApprovalDue } from '../gates/trust.ts';
import { hasUnknownOutcome, wantsAttempt } from '../snapshot/decision-context.ts';
import { followsLeader, type RolloutNodeFacts, type RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { canaryBatchEnded } from '../strategy/canary.ts';
import { isNotUndone } from './rollout-outcome.ts';

/** The node that a control names. */
export interface ControlNodeFacts {
  readonly status: NodeUpgradeStatus;
  readonly attemptDirection: RolloutDirection;
  /** The reason code of its status. */
  readonly statusReason?: string | null;
  /** An attempt was requested and has not started. */
  readonly attemptWanted?: boolean;
  /** Its agent is known to be offline. */
  readonly offline?: boolean;
  /** Its batch needs an approval of the canaries, and none was ever given. */
  readonly approvalMissing?: boolean;
  /** It has not started and its staging has failed; a retry stages it again. */
  readonly stagingFailed?: boolean;
  /** A newer rollout that has touched the node; null when none has. */
  readonly newerRolloutId: string | null;
}

/** What decides whether a control is legal beyond the rollout's status. */
export interface ControlFacts {
  readonly status: RolloutStatus;
  readonly direction: RolloutDirection;
  readonly strategy: RolloutStrategyName;
  readonly migrationType: MigrationType;
  /** A pause was requested and the rollout is still running. */
  readonly pausePending: boolean;
  /** A cancel was requested and the rollout has not finished yet. */
  readonly cancelPending: boolean;
  /** The canary batch exists and has ended. */
  readonly canaryBatchEnded: boolean;
  /** Its chain requires a second person's approval before the first node, and nobody has given it. */
  readonly startApprovalDue?: boolean;
  readonly succeededNodes: number;
  /** A node's health check waits for a person. */
  readonly checkStalled?: boolean;
  /** Whether that is so for the node that the control names; omitted if it names none. */
  readonly nodeStalled?: boolean;
  /** A newer rollout that has touched nodes of this one; null when none has. */
  readonly newerRolloutId: string | null;
  /** For `retry` and `skip`; null when the rollout has no such node. */
  readonly node: ControlNodeFacts | null;
  /** The rollout is a component of a group. */
  readonly inGroup?: boolean;
  /** The rollout that schedules this one's hosts and takes its controls. */
  readonly follows?: string | null | undefined;
}

export type ControlVerdict =
  { readonly legal: true } | { readonly legal: false; readonly code: string; readonly message: string };

export const LEGAL: ControlVerdict = { legal: true };

export function refuse(code: string, message: string): ControlVerdict {
  return { legal: false, code, message };
}

type Details = (facts: ControlFacts) => ControlVerdict;
const always: Details = () => LEGAL;

function resume({ status, pausePending, checkStalled }: ControlFacts): ControlVerdict {
  if (status === 'paused' && checkStalled) {
    const choices =
      'Wait for it, accept the node (force with its name), roll it back (rollback) or leave it as it is (cancel).';
    return refuse(
      'health_check_stalled',
      `A health check has stalled, and the rollout resumes when it passes. ${choices}`,
    );
  }
  if (status === 'paused' || pausePending) return LEGAL;
  return refuse('not_paused', 'The rollout is running and no pause is pending: there is nothing to resume.');
}

function approve(facts: ControlFacts): ControlVerdict {
  if (facts.startApprovalDue) return LEGAL;
  if (facts.strategy !== 'canary' || facts.migrationType !== 'breaking') {
    const what = `A rollout needs approval only if it is a canary rollout of a breaking migration, or if its chain requires a second person before the first node; this one is ${facts.strategy}`;
    return refuse('approval_not_needed', `${what} with migration_type ${facts.migrationType}.`);
  }
  if (facts.direction === 'rollback') {
    return refuse('approval_not_needed', 'The rollout is being rolled back, which needs no approval.');
  }
  if (facts.canaryBatchEnded) return LEGAL;
  return refuse('canary_not_ended', 'The canary batch has not finished. When it has, check its nodes and approve it.');
}

function rollback({ checkStalled, succeededNodes, newerRolloutId, status, direction }: ControlFacts): ControlVerdict {
  if (direction === 'rollback' && (status === 'running' || status === 'paused')) {
    return refuse('rollback_under_way', 'The rollout is already being rolled back.');
  }
  if (succeededNodes === 0 && !checkStalled)
    return refuse('nothing_to_roll_back', 'No node of the rollout has succeeded.');
  if (newerRolloutId === null) return LEGAL;
  return refuse(
    'newer_rollout',
    `Rollout ${newerRolloutId} has since changed nodes of this one, so it would have to be rolled back first, or canceled if it upgraded none. If it crossed a fork, roll out a fix instead.`,
  );
}

/** The additional checks for retrying a skipped node; null when they pass. */
function refusalOfSkipped(node: ControlNodeFacts, { status, startApprovalDue }: ControlFacts): ControlVerdict | null {
  if (hasUnknownOutcome(node)) {
    return refuse('node_not_retryable', 'Its last attempt may still be running: wait until its agent has reported.');
  }
  if (!isEndedRollout(status) || !(startApprovalDue || node.approvalMissing)) return null;
  return refuse(
    'node_not_retryable',
    'The rollout finished without the approval that the node needs: create a new one.',
  );
}

const NO_MORE_UPGRADES = 'The rollout was rolled back, so it no longer upgrades nodes: create a new rollout.';
const UNDO_ON_HOST =
  'Its upgrade has failed and was not seen to be undone. See what runs there with hoodcloud-agent status, and undo it with hoodcloud-agent rollback.';

function retry(facts: ControlFacts): ControlVerdict {
  const { node, direction } = facts;
  if (node === null) return refuse('node_not_in_rollout', 'The node is not part of the rollout.');
  if (node.stagingFailed && direction === 'upgrade') return LEGAL;
  if (node.status !== 'failed' && node.status !== 'rolled_back' && node.status !== 'skipped') {
    return refuse(
      'node_not_retryable',
      `The node is ${node.status}: only failed, rolled_back and skipped nodes can be retried.`,
    );
  }
  // A node whose check was ended has the whole release, so it goes back like one that has passed.
  if (direction === 'rollback' && node.attemptDirection === 'upgrade' && node.statusReason !== 'health_check_abandoned')
    return refuse('rolled_back', isNotUndone({ statusReason: null, ...node }) ? UNDO_ON_HOST : NO_MORE_UPGRADES);
  if (node.status === 'rolled_back' && node.attemptDirection === 'rollback') {
    return refuse('node_not_retryable', 'The node is already back on its previous version.');
  }
  const refusal = node.status === 'skipped' ? refusalOfSkipped(node, facts) : null;
  if (refusal) return refusal;
  if (node.newerRolloutId === null) return LEGAL;
  return refuse(
    'newer_rollout',
    `Rollout ${node.newerRolloutId} has since reached the node: retry it there if it failed, or start a new upgrade.`,
  );
}

function skip({ node }: ControlFacts): ControlVerdict {
  if (node === null) return refuse('node_not_in_rollout', 'The node is not part of the rollout.');
  if (node.status === 'pending') return LEGAL;
  if (node.status === 'skipped' && node.attemptWanted) return LEGAL;
  if (node.offline && (isInFlight(node.status) || node.attemptWanted)) return LEGAL;
  return refuse(
    'node_not_pending',
    `The node is ${node.status}: only pending nodes and offline nodes that the rollout is waiting for can be skipped.`,
  );
}

function force({ nodeStalled }: ControlFacts): ControlVerdict {
  if (nodeStalled !== false) return LEGAL;
  return refuse(
    'check_not_stalled',
    'The node has no stalled health check in this rollout, so there is nothing to accept.',
  );
}

const DETAILS: Readonly<Record<RolloutControlKind, Details>> = {
  start: always,
  pause: always,
  resume,
  cancel: always,
  force,
  approve_canary: approve,
  rollback,
  retry,
  skip,
};

/** These controls must be sent to the group, which keeps its components in order. */
const GROUP_ONLY_CONTROLS: readonly RolloutControlKind[] = ['start', 'cancel', 'rollback'];

/** A component that waits for its turn is being staged, which may need an approval or another try. */
const LEGAL_WHILE_QUEUED: readonly RolloutControlKind[] = ['approve_canary', 'retry'];

/** Controls allowed while a cancel is pending: a second cancel changes nothing, and a rollback replaces it. */
const LEGAL_WHILE_CANCELING: readonly RolloutControlKind[] = ['cancel', 'rollback'];

/**
 * Whether the control is allowed now. A refusal has a stable code and a message for the operator (409). The rollout's
 * status is checked first (`CONTROL_LEGAL_IN`), then its details.
 */
export function controlVerdict(kind: RolloutControlKind, facts: ControlFacts): ControlVerdict {
  const legalIn = CONTROL_LEGAL_IN[kind];
  const isQueued = facts.inGroup === true && facts.status === 'pending';
  if (!legalIn.includes(facts.status) && !(isQueued && LEGAL_WHILE_QUEUED.includes(kind))) {
    return refuse(
      'control_not_legal',
      `${kind} is allowed only for ${legalIn.join(', ')} rollouts; this one is ${facts.status}.`,
    );
  }
  if (facts.inGroup && GROUP_ONLY_CONTROLS.includes(kind)) {
    return refuse('belongs_to_group', `The rollout is a component of a group: run ${kind} on the group instead.`);
  }
  if (facts.follows && !(kind === 'retry' && facts.node?.stagingFailed)) {
    return refuse(
      'belongs_to_group',
      `Its group goes host by host: run this on rollout ${facts.follows}, which acts on whole hosts.`,
    );
  }
  if (facts.cancelPending && !LEGAL_WHILE_CANCELING.includes(kind)) {
    return refuse('canceling', 'The rollout is being canceled; a cancel cannot be undone.');
  }
  return DETAILS[kind](facts);
}

/**
 * The facts as a snapshot shows them. What other rollouts did is not in a snapshot, so the caller adds it.
 * @param nodeId the node that the control names
 */
export function controlFacts(
  snapshot: RolloutSnapshot,
  newer: { readonly rollout: string | null; readonly node: string | null },
  nodeId: string | null = null,
): ControlFacts {
  const { status, direction, strategy, migrationType, targetsResolved } = snapshot.rollout;
  const controls = effectiveControls(snapshot.controls);
  const row = nodeId === null ? undefined : snapshot.nodes.find((node) => node.nodeId === nodeId);
  return {
    status,
    direction,
    strategy,
    migrationType,
    pausePending: status === 'running' && controls.pause !== null,
    cancelPending: controls.cancel !== null,
    canaryBatchEnded: targetsResolved && canaryBatchEnded(snapshot),
    startApprovalDue: startApprovalDue(snapshot),
    succeededNodes:
      snapshot.nodes.filter((node) => node.status === 'succeeded').length + (snapshot.succeededNotLoaded ?? 0),
    checkStalled: (snapshot.stalledChecks ?? []).length > 0,
    ...(nodeId !== null && { nodeStalled: (snapshot.stalledChecks ?? []).some((one) => one.nodeId === nodeId) }),
    inGroup: (snapshot.rollout.groupFailurePolicy ?? null) !== null,
    ...(followsLeader(snapshot.rollout) && { follows: snapshot.rollout.leaderId }),
    newerRolloutId: newer.rollout,
    node: row === undefined ? null : { ...nodeFacts(snapshot, row, controls), newerRolloutId: newer.node },
  };
}

function nodeFacts(
  { rollout, fleet }: RolloutSnapshot,
  row: RolloutNodeFacts,
  controls: EffectiveControls,
): Omit<ControlNodeFacts, 'newerRolloutId'> {
  const needsApproval = rollout.strategy === 'canary' && rollout.migrationType === 'breaking' && row.batchIndex !== 0;
  const basics = { status: row.status, attemptDirection: row.attemptDirection };
  if (row.status === 'pending') return { ...basics, ...(row.stageState === 'not_ready' && { stagingFailed: true }) };
  return {
    ...basics,
    statusReason: row.statusReason ?? null,
    attemptWanted: wantsAttempt(row),
    offline: fleet.get(row.nodeId)?.online === false,
    approvalMissing: needsApproval && row.attemptDirection === 'upgrade' && controls.approval === null,
  };
}
