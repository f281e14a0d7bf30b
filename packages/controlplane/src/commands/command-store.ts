import type { UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import { encodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import type { AgentOperation, CommandStatus, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { type RawBuilder, type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { AgentCommandsTable } from '../db/generated/tables.ts';
import { heartbeatTimeoutMs } from '../temporal/heartbeat-timeout.ts';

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
           delivered_at = clock_timestamp(), delivered_session_id = due.session_id, deliveries = c.deliveries + 1
      from (${selectDeliverable(gatewayId, scope)}) due where c.id = due.id
    returning c.id, c.node_id as "nodeId", due.session_id as "sessionId", c.payload,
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

/** Selects and locks the commands to send, each with its session. */
function selectDeliverable(gatewayId: string, scope: DeliveryScope): RawBuilder<unknown> {
  const open = sql`
    select c.id, s.id as session_id from agent_commands c, agent_sessions s
     where s.ended_at is null and s.gateway_id = ${gatewayId}
       and c.status in ('pending', 'delivered', 'acknowledged') and c.deadline_at > clock_timestamp()`;
  if (scope.kind === 'stale') {
    return sql`${open} and s.node_id = c.node_id and (c.status = 'pending' or (c.status = 'delivered'
        and c.delivered_at < clock_timestamp() - make_interval(secs => ${scope.unacknowledgedForMs / 1000})))
      for no key update of c skip locked`;
  }
  // One lookup for each node. Statistics show no open commands before a release, and a join would be quadratic.
  return sql`
    select due.* from unnest(${[...new Set(scope.nodeIds)].sort()}::uuid[]) as n(id),
      lateral (${open} and s.node_id = n.id and c.node_id = n.id and (c.status = 'pending' or ${scope.kind === 'hello'})
               for no key update of c) due`;
}

export interface Acknowledgement {
  readonly nodeId: string;
  readonly commandId: string;
}

/**
 * Records that agents have persisted commands. Ignores finished commands and those of other nodes. A locked command is
 * skipped, so that a batch cannot deadlock; it is delivered and acknowledged again.
 */
export async function acknowledgeCommands(db: Db, acknowledgements: readonly Acknowledgement[]): Promise<void> {
  const all = (field: keyof Acknowledgement) => acknowledgements.map((one) => one[field]);
  // `offset 0` keeps the status out of the lookup. With stale statistics it would scan all open commands for each id.
  await sql`
    update agent_commands set status = 'acknowledged', acknowledged_at = clock_timestamp()
     where id = any(array(
       select c.id from unnest(${all('commandId')}::uuid[], ${all('nodeId')}::uuid[]) as a(id, node_id),
              lateral (select id, node_id, status from agent_commands where id = a.id offset 0 for no key update skip locked) c
        where c.node_id = a.node_id and c.status in ('pending', 'delivered')))`.execute(db);
}

/** What the commands of one insert have in common. */
interface CommandKind {
  readonly rolloutId: string;
  readonly operation: AgentOperation | StagingOperation;
  /** From now to the deadline. */
  readonly budgetMs: number;
}

interface NewCommand {
  readonly nodeId: string;
  readonly rolloutNodeId: string;
  readonly attemptId: string;
  readonly payload: Buffer;
  readonly workflowId: string;
  /** A workflow waits for its result. */
  readonly isWaitedFor: boolean;
}

export type QueuedCommand = Pick<
  Selectable<AgentCommandsTable>,
  'id' | 'node_id' | 'created_at' | 'deadline_at' | 'heartbeat_timeout_ms'
>;

/** Queues commands for the nodes' agents, in one statement. */
export async function insertCommands(
  tx: Db,
  { rolloutId, operation, budgetMs }: CommandKind,
  commands: readonly NewCommand[],
): Promise<QueuedCommand[]> {
  const all = (field: keyof NewCommand) => commands.map((command) => command[field]);
  const { rows } = await sql<QueuedCommand>`
    insert into agent_commands (rollout_id, operation, deadline_at, heartbeat_timeout_ms,
                                node_id, rollout_node_id, attempt_id, payload, workflow_id)
    select ${rolloutId}::uuid, ${operation}::text, clock_timestamp() + make_interval(secs => ${budgetMs / 1000}),
           case when c.is_waited_for then ${heartbeatTimeoutMs()} end,
           c.node_id, c.rollout_node_id, c.attempt_id, c.payload, c.workflow_id
      from unnest(${all('nodeId')}::uuid[], ${all('rolloutNodeId')}::uuid[], ${all('attemptId')}::text[],
                  ${all('payload')}::bytea[], ${all('workflowId')}::text[], ${all('isWaitedFor')}::boolean[])
           as c(node_id, rollout_node_id, attempt_id, payload, workflow_id, is_waited_for)
    returning id, node_id, created_at, deadline_at, heartbeat_timeout_ms`.execute(tx);
  return rows;
}

/**
 * Queues a command that no rollout or workflow waits for. It must hold no secret, because it is not encrypted.
 * @returns its ID
 */
export async function insertUnawaited(
  tx: Db,
  nodeId: string,
  operation: AgentOperation,
  payload: UpgradePayload,
  budgetMs: number,
): Promise<string> {
  const { id } = await tx
    .insertInto('agent_commands')
    .values({
      node_id: nodeId,
      attempt_id: payload.attemptId,
      operation,
      payload: encodeUpgradePayload(payload),
      workflow_id: '',
      heartbeat_timeout_ms: null,
      result_taken_at: sql<Date>`now()`,
      deadline_at: sql<Date>`now() + make_interval(secs => ${budgetMs / 1000})`,
    })
    .returning('id')
    .executeTakeFirstOrThrow();
  return id;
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
