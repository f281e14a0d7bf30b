/** The three operations an agent can be commanded to do for an attempt. */
export const AGENT_OPERATIONS = ['UPGRADE', 'COMPENSATE', 'CONFIRM'] as const;
export type AgentOperation = (typeof AGENT_OPERATIONS)[number];

/** Commands sent before an attempt: do every step that needs no stop, or discard that work. */
export const STAGING_OPERATIONS = ['STAGE', 'UNSTAGE'] as const;
export type StagingOperation = (typeof STAGING_OPERATIONS)[number];

/** Whether a command is part of an attempt, which a workflow waits for. Staging has no workflow, only rows. */
export function isOfAttempt(operation: AgentOperation | StagingOperation): operation is AgentOperation {
  return AGENT_OPERATIONS.some((known) => known === operation);
}

/**
 * How an operation finished on the host. `completed`: done (or already done). `rolled_back`: it failed and everything
 * was undone. `failed_rollback`: the rollback failed too and needs manual recovery. `refused`: nothing was changed (bad
 * input, busy, superseded).
 */
export const OPERATION_OUTCOMES = ['completed', 'rolled_back', 'failed_rollback', 'refused'] as const;
export type OperationOutcome = (typeof OPERATION_OUTCOMES)[number];

/** The lifecycle of a command row: written, delivered to the stream, acknowledged, finished. */
export const COMMAND_STATUSES = [
  'pending',
  'delivered',
  'acknowledged',
  'completed',
  'failed',
  'expired',
  'superseded',
] as const;
export type CommandStatus = (typeof COMMAND_STATUSES)[number];

/** Identifies one attempt on one node. It keys the completed store and is safe as the backup directory's name. */
export function attemptId(rolloutId: string, nodeId: string, attempt: number): string {
  return `${rolloutId}.${nodeId}.${attempt}`;
}
