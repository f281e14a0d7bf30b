import type { ActivityOptions, LocalActivityOptions } from '@temporalio/workflow';
import type { OpenedHealthCheck } from './activity-types.ts';

/** Errors that a retry cannot fix, such as a broken rule or invalid input. Mapped in engine/activity-errors.ts. */
const NON_RETRYABLE = ['DomainError', 'FileFormatError', 'ConfigRenderError'];

/** Infrastructure errors are retried without limit until the activity times out. */
const WITHOUT_LIMIT = {
  initialInterval: '500ms',
  backoffCoefficient: 2,
  maximumInterval: '30s',
  nonRetryableErrorTypes: NON_RETRYABLE,
} as const;

/** Short database steps: one transaction each, measured a third cheaper as local activities than as regular ones. */
export const ProfileDatabaseStep: LocalActivityOptions = {
  startToCloseTimeout: '30s',
  retry: WITHOUT_LIMIT,
  // Longer pauses become timers, so that a database that is down holds no workflow task.
  localRetryThreshold: '5s',
};

/** Steps over every row of a rollout of thousands of nodes: longer than a workflow task should take. */
export const ProfileEveryRow: ActivityOptions = {
  startToCloseTimeout: '5m',
  retry: WITHOUT_LIMIT,
};

/**
 * Spec `ProfileUpgradeDefault`: at least 10 minutes; the actual timeout comes from the command's row. The profile's
 * three attempts refer to the work itself, which the agent retries, so a result from the agent is final.
 */
export function ProfileUpgradeDefault(command: {
  readonly commandId: string;
  readonly scheduleToCloseMs: number;
  readonly heartbeatTimeoutMs: number;
}): ActivityOptions {
  return {
    activityId: command.commandId,
    scheduleToCloseTimeout: command.scheduleToCloseMs,
    heartbeatTimeout: command.heartbeatTimeoutMs,
    retry: WITHOUT_LIMIT,
  };
}

/** Spec `ProfileHealthValidation`: the duration is configurable, and the check itself is not retried. */
export function ProfileHealthValidation(validation: OpenedHealthCheck): ActivityOptions {
  return {
    activityId: validation.validationId,
    scheduleToCloseTimeout: validation.scheduleToCloseMs,
    heartbeatTimeout: validation.heartbeatTimeoutMs ?? '30s',
    retry: WITHOUT_LIMIT,
  };
}

/**
 * For the workflows that take an operator's controls. A starved worker cannot replay even a short history in Temporal's
 * default of 10 s. The price is that a task whose worker was killed waits this long for another.
 */
export const WORKFLOW_TASK_TIMEOUT = '60s';
