import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { type AgentOperation, attemptId } from '@hoodcloud/domain/state/agent-operation';
import { type Selectable, sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { AgentCommandsTable, HealthValidationsTable } from '../../db/generated/tables.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';

export type AgentCommandRow = Selectable<AgentCommandsTable>;

/** The attempt id used in the agent protocol and in the database. */
export function attemptIdOf({ rolloutId, nodeId, attempt }: AttemptRef): string {
  return attemptId(rolloutId, nodeId, attempt);
}

/** The command of an attempt for one operation; null when it was not sent. */
export async function findCommand(db: Db, ref: AttemptRef, operation: AgentOperation): Promise<AgentCommandRow | null> {
  const row = await db
    .selectFrom('agent_commands')
    .selectAll()
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('operation', '=', operation)
    .executeTakeFirst();
  return row ?? null;
}

export async function findValidation(db: Db, ref: AttemptRef): Promise<Selectable<HealthValidationsTable> | null> {
  const row = await db
    .selectFrom('health_validations')
    .selectAll()
    .where('attempt_id', '=', attemptIdOf(ref))
    .executeTakeFirst();
  return row ?? null;
}

/** The agent's result as a protocol message; null until one has arrived. */
export function resultOf(command: Pick<AgentCommandRow, 'result'> | null): CommandResult | null {
  if (!command?.result) return null;
  return fromJson(CommandResultSchema, command.result as JsonValue, { ignoreUnknownFields: true });
}

/** Records that the workflow has read the attempt's results, so that the sweep stops redelivering them. */
export async function takeResults(db: Db, ref: AttemptRef): Promise<void> {
  const attempt = attemptIdOf(ref);
  await sql`
    with validations as (
      update health_validations set result_taken_at = clock_timestamp()
       where attempt_id = ${attempt} and ended_at is not null and result_taken_at is null
    )
    update agent_commands set result_taken_at = clock_timestamp()
     where attempt_id = ${attempt} and operation in ('UPGRADE', 'COMPENSATE', 'CONFIRM')
       and ended_at is not null and result_taken_at is null`.execute(db);
}
