import type { CommandStatus } from '@hoodcloud/domain/state/agent-operation';
import { type InsertObject, type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { AgentCommandsTable, Tables } from '../db/generated/tables.ts';

/** The statuses of a command that an agent may still have to run. */
export const OPEN_COMMAND_STATUSES = ['pending', 'delivered', 'acknowledged'] as const satisfies CommandStatus[];

export interface DeliverableCommand {
  readonly id: string;
  readonly nodeId: string;
  readonly sessionId: string;
  /** The encoded UpgradePayload. */
  readonly payload: Buffer;
  /** From now to the deadline, by the database's clock. */
  readonly expiresInMs: number;
}

/**
 * Which commands to send. `nodes`: the pending commands of these nodes. `hello`: every unfinished command of newly
 * connected nodes, including acknowledged ones, because the host may have lost them. `stale`: commands unacknowledged
 * for `unacknowledgedForMs`, and those whose notification was lost.
 */
export type DeliveryScope =
  | { readonly kind: 'nodes' | 'hello'; readonly nodeIds: readonly string[] }
  | { readonly kind: 'stale'; readonly unacknowledgedForMs: number };

/**
 * Claims commands for the nodes connected to this gateway and marks them delivered before they are sent. A crash in
 * between causes a redelivery, never a lost command.
 */
export async function takeDeliverable(db: Db, gatewayId: string, scope: DeliveryScope): Promise<DeliverableCommand[]> {
  const result = await sql<DeliverableCommand>`
    update agent_commands c
       set status = case when c.status = 'pending' then 'delivered' else c.status end,
           delivered_at = clock_timestamp(), delivered_session_id = s.id, deliveries = c.deliveries + 1
      from agent_sessions s
     where s.node_id = c.node_id and s.ended_at is null and s.gateway_id = ${gatewayId}
       and c.status in ('pending', 'delivered', 'acknowledged') and c.deadline_at > clock_timestamp()
       and ${scopeCondition(scope)}
    returning c.id, c.node_id as "nodeId", s.id as "sessionId", c.payload,
              extract(epoch from c.deadline_at - clock_timestamp())::float8 * 1000 as "expiresInMs"`.execute(db);
  return result.rows;
}

/**
 * The unanswered upgrade commands of suspended attempts on these nodes, to be sent with no time left. An agent that has run
 * the command answers with its result, one that is running it answers when it is done, and one that never got it refuses it.
 */
export async function findUnanswered(
  db: Db,
  gatewayId: string,
  nodeIds: readonly string[],
): Promise<DeliverableCommand[]> {
  const result = await sql<DeliverableCommand>`
    select c.id, c.node_id as "nodeId", s.id as "sessionId", c.payload, 0 as "expiresInMs"
      from rollout_nodes r
      join agent_commands c on c.attempt_id = r.rollout_id || '.' || r.node_id || '.' || r.attempt_count
      join agent_sessions s on s.node_id = r.node_id and s.ended_at is null and s.gateway_id = ${gatewayId}
     where r.node_id = any(${nodeIds}::uuid[]) and r.status = 'skipped' and r.status_reason = 'outcome_unknown'
       and c.operation = 'UPGRADE' and c.status = 'expired' and c.late_result is null`.execute(db);
  return result.rows;
}

function scopeCondition(scope: DeliveryScope) {
  switch (scope.kind) {
    case 'nodes':
      return sql`${ofNodes(scope.nodeIds)} and c.status = 'pending'`;
    case 'hello':
      return ofNodes(scope.nodeIds);
    case 'stale':
      return sql`(c.status = 'pending' or (c.status = 'delivered'
        and c.delivered_at < clock_timestamp() - make_interval(secs => ${scope.unacknowledgedForMs / 1000})))`;
  }
}

/** Filters both tables. The planner assumes that a new gateway has one session, and would scan all its sessions. */
function ofNodes(nodeIds: readonly string[]) {
  return sql`c.node_id = any(${nodeIds}::uuid[]) and s.node_id = any(${nodeIds}::uuid[])`;
}

/** Records that the agent has persisted the command. Ignores finished commands and those of other nodes. */
export async function acknowledgeCommand(db: Db, nodeId: string, commandId: string): Promise<void> {
  await db
    .updateTable('agent_commands')
    .set({ status: 'acknowledged', acknowledged_at: sql<Date>`clock_timestamp()` })
    .where('id', '=', commandId)
    .where('node_id', '=', nodeId)
    .where('status', 'in', ['pending', 'delivered'])
    .execute();
}

/** Queues a command for a node's agent. */
export function insertCommand(
  tx: Db,
  command: InsertObject<Tables, 'agent_commands'>,
): Promise<Selectable<AgentCommandsTable>> {
  return tx.insertInto('agent_commands').values(command).returningAll().executeTakeFirstOrThrow();
}

/** Records that the results of these commands have been read. */
export async function markResultsTaken(tx: Db, ids: readonly string[]): Promise<void> {
  await tx.updateTable('agent_commands').set({ result_taken_at: new Date() }).where('id', 'in', ids).execute();
}

/** Supersedes the previous command if it is still open, so that its result is ignored. */
export async function supersedeCommand(tx: Db, commandId: string | null): Promise<void> {
  if (commandId === null) return;
  await tx
    .updateTable('agent_commands')
    .set({ status: 'superseded', ended_at: sql<Date>`clock_timestamp()`, result_taken_at: new Date() })
    .where('id', '=', commandId)
    .where('status', 'in', OPEN_COMMAND_STATUSES)
    .execute();
}
