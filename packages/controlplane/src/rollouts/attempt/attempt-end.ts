import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { CommandStatus, OperationOutcome } from '@hoodcloud/domain/state/agent-operation';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { phaseOfStep, type UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';

/** How one command of an attempt ended. */
export interface CommandEvidence {
  readonly status: CommandStatus;
  readonly outcome: OperationOutcome | null;
  /** The agent's error message; empty when nothing went wrong. */
  readonly error: string;
  /** The agent refused to undo the new release. */
  readonly keptNewRelease?: boolean;
  /** Actions that the agent started, in order. */
  readonly begun: readonly string[];
}

/** What the database records about an attempt that did not succeed. */
export interface AttemptEvidence {
  readonly direction: RolloutDirection;
  readonly upgrade: CommandEvidence | null;
  readonly compensate: CommandEvidence | null;
  /** The confirmation that ran hooks; null or absent when none was sent. */
  readonly confirmation?: CommandEvidence | null;
  /** Messages of the failed health check; null when none failed. */
  readonly healthFailure: string | null;
  /** The health check was ended without a result, and the node was left as it is. */
  readonly abandoned?: boolean;
  /** The error that stopped the control plane before any command was sent. */
  readonly controlPlaneError: string | null;
}

/** The outcome to record for an attempt that did not succeed. */
export interface AttemptEnd {
  readonly status: 'failed' | 'rolled_back';
  /** Undefined keeps the current phase. */
  readonly phase?: UpgradePhase;
  readonly reason: Reason;
  /** State of the node after its maintenance; `prior` is what it was before. */
  readonly nodeState: NodeState | 'prior';
  readonly incident: 'upgrade_failed' | 'upgrade_rollback_failed' | null;
  /** The host runs the previous version again. */
  readonly undone: boolean;
  /** No undo was begun, so the node is as the upgrade left it. */
  readonly keptNewRelease?: boolean;
  /** Gives the failure its class, if the attempt's own command does not. */
  readonly errorCode?: string | null;
}

/**
 * Applies the specification's compensation table to the recorded evidence. A rollback that fails in any way raises
 * `upgrade_rollback_failed`, and its row is never `rolled_back`, because the node may still run the version that the
 * operator wanted to remove.
 * @throws Error when the evidence shows no failure, which is a bug in the caller
 */
export function evaluateAttemptEnd(evidence: AttemptEvidence): AttemptEnd {
  const end = endOf(evidence);
  const isKept = (evidence.compensate?.outcome ? evidence.compensate : (evidence.confirmation ?? evidence.upgrade))
    ?.keptNewRelease;
  if (evidence.direction === 'upgrade') return isKept ? { ...end, keptNewRelease: true } : end;
  return { ...end, status: 'failed', incident: 'upgrade_rollback_failed' };
}

/** The outcome for a component that did not fail itself, on a host where another one did. */
export function endWithHost(
  { direction, upgrade, compensate }: AttemptEvidence,
  why: Reason,
  isUndone: boolean,
): AttemptEnd {
  if (upgrade === null || !isUndone) return { ...UNTOUCHED, reason: why };
  const isUpgrade = direction === 'upgrade';
  if (compensate?.outcome === 'completed' || compensate?.outcome === 'rolled_back') {
    return {
      ...UNTOUCHED,
      status: isUpgrade ? 'rolled_back' : 'failed',
      phase: 'ROLLED_BACK',
      reason: why,
      undone: true,
    };
  }
  const end = failedRollback(`${messageOf(why)} ${compensate?.error || 'The agent did not undo this component.'}`);
  return isUpgrade ? end : { ...end, incident: 'upgrade_rollback_failed' };
}

/** The same, if the host is not undone because the old version of the component `oneWay` cannot run. */
export function keptWithHost(why: Reason, oneWay: string): AttemptEnd {
  const error = `${messageOf(why)} This component was not undone, because the old version of ${oneWay} cannot run after the new one. The host may run mixed versions.`;
  return { ...failedRollback(error), keptNewRelease: true };
}

const UNTOUCHED = { status: 'failed', nodeState: 'prior', incident: null, undone: false } as const;

function untouched(code: 'internal_error' | 'upgrade_refused' | 'upgrade_untouched', error: string): AttemptEnd {
  return { ...UNTOUCHED, reason: reason(code, { error }) };
}

/**
 * Whether the action can interrupt the node. Slow or risky preparation happens before the stop, so an attempt that
 * failed there caused no downtime. `on_error` hooks only run after a failure and do not count.
 */
function touchesNode(action: string): boolean {
  return phaseOfStep(action) !== 'PREPARING' && hookPointOf(action) !== 'on_error';
}

function endOf(evidence: AttemptEvidence): AttemptEnd {
  const { upgrade, controlPlaneError, healthFailure } = evidence;
  if (controlPlaneError !== null) return untouched('internal_error', controlPlaneError);
  if (!upgrade) throw new Error('an attempt without a command has nothing that failed');
  if (upgrade.status === 'expired') return unreachable(evidence);
  if (upgrade.status === 'superseded') return { ...UNTOUCHED, reason: reason('superseded') };
  const isUndoneLater = upgrade.outcome === 'failed_rollback' && evidence.compensate?.outcome === 'rolled_back';
  switch (isUndoneLater ? 'rolled_back' : upgrade.outcome) {
    case 'rolled_back':
      if (upgrade.begun.length > 0 && !upgrade.begun.some(touchesNode)) {
        return { ...untouched('upgrade_untouched', upgrade.error), status: 'rolled_back', phase: 'ROLLED_BACK' };
      }
      return {
        status: 'rolled_back',
        phase: 'ROLLED_BACK',
        reason: reason('upgrade_rolled_back', { error: upgrade.error }),
        nodeState: 'prior',
        incident: null,
        undone: true,
      };
    case 'refused':
      return upgrade.keptNewRelease ? failedRollback(upgrade.error) : untouched('upgrade_refused', upgrade.error);
    case 'failed_rollback':
      return failedRollback(upgrade.error);
    default:
      if (evidence.abandoned) return { ...UNTOUCHED, reason: reason('health_check_abandoned'), nodeState: 'syncing' };
      if (healthFailure === null && evidence.confirmation) return afterFailedConfirmation(evidence.confirmation);
      if (healthFailure === null) throw new Error('an attempt that the agent completed has no failed validation');
      return afterFailedValidation(evidence, healthFailure);
  }
}

/** The row is `failed`, and its phase records the result of the undo. A rollback is never undone (spec, Tier 3). */
function afterFailedValidation({ direction, compensate }: AttemptEvidence, healthFailure: string): AttemptEnd {
  const why = reason('health_failed', { error: healthFailure });
  if (direction === 'rollback') return { ...failedRollback(healthFailure), reason: why };
  if (!compensate) throw new Error('a failed validation is compensated before the attempt ends');
  if (compensate.outcome === 'completed' || compensate.outcome === 'rolled_back') {
    return { status: 'failed', phase: 'ROLLED_BACK', reason: why, nodeState: 'prior', incident: null, undone: true };
  }
  if (compensate.outcome === null) {
    // The undo may not have run, so the failed version may still be up. An operator must investigate.
    return { ...failedRollback(healthFailure), reason: reason('agent_unreachable') };
  }
  return failedRollback(`${healthFailure} ${compensate.error}`.trim());
}

/** An `after_health` hook failed, and the agent undid the attempt, failed to, or left the node running. */
function afterFailedConfirmation({ status, outcome, error }: CommandEvidence): AttemptEnd {
  const why = reason('health_failed', { error });
  if (outcome === 'rolled_back') {
    return { status: 'failed', phase: 'ROLLED_BACK', reason: why, nodeState: 'prior', incident: null, undone: true };
  }
  // The new version is healthy, but its last hook may not have run. An operator must investigate.
  if (status === 'expired') return { ...failedRollback(error), reason: reason('agent_unreachable') };
  return failedRollback(error);
}

/**
 * The node counts as down until a heartbeat shows otherwise. Only a host whose components change together is sent an
 * undo then, and without that undo it may run mixed versions.
 */
function unreachable({ compensate }: AttemptEvidence): AttemptEnd {
  const mayBeMixed = compensate !== null && (compensate.outcome === null || compensate.outcome === 'failed_rollback');
  const incident = mayBeMixed ? 'upgrade_failed' : null;
  return { status: 'failed', reason: reason('agent_unreachable'), nodeState: 'down', incident, undone: false };
}

/** Raises one critical incident and marks the node degraded. Only the agent may still finish the rollback. */
function failedRollback(error: string): AttemptEnd {
  return {
    status: 'failed',
    phase: 'FAILED_ROLLBACK',
    reason: reason('failed_rollback', { error }),
    nodeState: 'degraded',
    incident: 'upgrade_failed',
    undone: false,
  };
}
