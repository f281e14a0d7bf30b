import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { MIN_SCHEDULE_TO_CLOSE_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { AGENT_OPERATIONS, type AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import { type Selectable, sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { AgentCommandsTable } from '../db/generated/tables.ts';
import { DUE_AT, MOST_PER_RUN, NOW, type OpenActivity } from '../temporal/heartbeat-timeout.ts';
import type { AttemptRef } from '../workflows/activity-types.ts';
import { attemptIdOf } from './attempt-id.ts';
import { applyLateResult } from './command-result.ts';
import { OPEN_COMMAND_STATUSES } from './command-store.ts';

/** What the workflow of an attempt was waiting for. */
export interface AwaitedRow {
  readonly id: string;
  readonly workflow_id: string;
  /** No gateway has sent the upgrade command, so the host cannot have acted on it. */
  readonly undelivered: boolean;
}

export type AgentCommandRow = Selectable<AgentCommandsTable>;

/** The command of an attempt for one operation; null when it was not sent. */
export async function findCommand(db: Db, ref: AttemptRef, operation: AgentOperation): Promise<AgentCommandRow | null> {
  return (await findCommands(db, [ref], operation)).get(ref.nodeId) ?? null;
}

/** By node id: the commands of attempts on different nodes for one operation. */
export async function findCommands(
  db: Db,
  refs: readonly AttemptRef[],
  operation: AgentOperation,
): Promise<Map<string, AgentCommandRow>> {
  const rows = await db
    .selectFrom('agent_commands')
    .selectAll()
    .where('attempt_id', 'in', refs.map(attemptIdOf))
    .where('operation', '=', operation)
    .execute();
  return new Map(rows.map((row) => [row.node_id, row]));
}

/** The agent's result as a protocol message; null until one has arrived. */
export function resultOf(command: Pick<AgentCommandRow, 'result'> | null): CommandResult | null {
  if (!command?.result) return null;
  return fromJson(CommandResultSchema, command.result as JsonValue, { ignoreUnknownFields: true });
}

/** Why the agent left the node down, as a sentence; undefined if it did not, or did not say. */
export function whyLeftDown(command: Pick<AgentCommandRow, 'result'> | null): string | undefined {
  const why = resultOf(command)?.stoppedBecause;
  if (!why) return undefined;
  return `The agent did not start it, because ${why.slice(0, 500)}. \`hoodctl node list\` shows whether it runs now.`;
}

/** Records that workflows have read the results of their attempts' finished commands. They never read a second one. */
export async function takeCommandResults(db: Db, attemptIds: readonly string[]): Promise<void> {
  // `offset 0` keeps the other conditions out of the lookup. With stale statistics it would scan all unread results.
  await sql`
    update agent_commands set result_taken_at = clock_timestamp()
     where id = any(array(
       select id from (select id, ended_at, result_taken_at from agent_commands
                        where attempt_id = any(${attemptIds}::text[]) and operation in ('UPGRADE', 'COMPENSATE', 'CONFIRM')
                       offset 0) c
        where ended_at is not null and result_taken_at is null))
       and (outcome is distinct from 'failed_rollback' or late_result is null)`.execute(db);
}

/** A confirmation that is not awaited has no heartbeat timeout; its attempt finishes without the agent. */
export async function closeCommand(tx: Db, ref: AttemptRef): Promise<AwaitedRow | undefined> {
  return tx
    .updateTable('agent_commands')
    .set({ status: 'expired', ended_at: sql<Date>`clock_timestamp()` })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('operation', 'in', AGENT_OPERATIONS)
    .where('status', 'in', OPEN_COMMAND_STATUSES)
    .where('heartbeat_timeout_ms', 'is not', null)
    .returning(['id', 'workflow_id', sql<boolean>`operation = 'UPGRADE' and deliveries = 0`.as('undelivered')])
    .executeTakeFirst();
}

export async function reopenCommand(tx: Db, ref: AttemptRef): Promise<void> {
  const command: AgentCommandRow | undefined = await tx
    .updateTable('agent_commands')
    .set({
      status: 'pending',
      ended_at: null,
      result_taken_at: null,
      deadline_at: sql<Date>`clock_timestamp() + make_interval(secs => ${MIN_SCHEDULE_TO_CLOSE_MS / 1000})`,
    })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('operation', 'in', AGENT_OPERATIONS)
    .where('status', '=', 'expired')
    .returningAll()
    .executeTakeFirst();
  const late = resultOf({ result: command?.late_result });
  if (command && late) await applyLateResult(tx, command, late);
}

export async function dueCommands(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('agent_commands')
    .select('id')
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    // A confirmation is awaited only while its attempt is still validating.
    .where((eb) =>
      eb.or([
        eb('operation', 'in', ['UPGRADE', 'COMPENSATE']),
        eb.and([
          eb('operation', '=', 'CONFIRM'),
          eb('rollout_node_id', 'in', eb.selectFrom('rollout_nodes').select('id').where('status', '=', 'validating')),
        ]),
      ]),
    )
    .where('deadline_at', '>', sql<Date>`clock_timestamp()`)
    .where(DUE_AT, '<=', NOW)
    .orderBy(DUE_AT)
    .limit(MOST_PER_RUN)
    .forNoKeyUpdate()
    .skipLocked();
  const rows = await db
    .updateTable('agent_commands')
    .set({ heartbeat_forwarded_at: NOW })
    .where('id', '=', sql<string>`any(array${due})`)
    .returning(['id', 'workflow_id', 'action_index', 'action_name', 'progress_pct'])
    .execute();
  return rows.map(({ id, workflow_id, ...details }) => ({ workflowId: workflow_id, activityId: id, details }));
}
