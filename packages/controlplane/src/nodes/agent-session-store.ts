import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** The NOTIFY channel on which gateways ask each other to close a node's streams. */
export const SESSION_CHANNEL = 'agent_sessions';

export type SessionEnd =
  | 'superseded'
  | 'credential_revoked'
  | 'quarantined'
  | 'closed_by_agent'
  | 'bad_message'
  | 'heartbeat_timeout'
  | 'gateway_stopped';

/** Closes every stream of the node except that of `keepSessionId`. */
export interface StreamsMustEnd {
  readonly nodeId: string;
  readonly keepSessionId: string | null;
  readonly reason: 'superseded' | 'credential_revoked' | 'quarantined';
}

/** Marks sessions as ended. A session that has already ended keeps its reason. */
export async function endSessions(db: Db, sessionIds: readonly string[], reason: SessionEnd): Promise<void> {
  await endOpenSessions(db, sql`id = any(${sessionIds}::uuid[])`, reason);
}

/** Ends every session of a gateway that is shutting down. */
export async function endSessionsOfGateway(db: Db, gatewayId: string): Promise<void> {
  await endOpenSessions(db, sql`gateway_id = ${gatewayId}`, 'gateway_stopped');
}

/** Ends the sessions of these nodes, on whatever gateway they are. */
export async function endSessionsOfNodes(db: Db, nodeIds: readonly string[], reason: SessionEnd): Promise<void> {
  await endOpenSessions(db, sql`node_id = any(${nodeIds}::uuid[])`, reason);
}

/** Locks rows in order to avoid a deadlock when one gateway ends sessions while another supersedes them. */
async function endOpenSessions(db: Db, which: RawBuilder<unknown>, reason: SessionEnd): Promise<void> {
  await sql`
    update agent_sessions set ended_at = clock_timestamp(), end_reason = ${reason}
     where id = any(array(select id from agent_sessions where ${which} and ended_at is null
                           order by node_id for no key update))`.execute(db);
}

/** Ends the node's session. Every gateway closes the node's streams when the caller's transaction commits. */
export async function closeStreamsOfNode(
  tx: Db,
  nodeId: string,
  reason: 'credential_revoked' | 'quarantined',
): Promise<void> {
  await endSessionsOfNodes(tx, [nodeId], reason);
  await notifyGateways(tx, [{ nodeId, keepSessionId: null, reason }]);
}

/** Every gateway receives the messages when the caller's transaction commits. */
export async function notifyGateways(tx: Db, messages: readonly StreamsMustEnd[]): Promise<void> {
  const payloads = messages.map((message) => JSON.stringify(message));
  await sql`select pg_notify(${SESSION_CHANNEL}, payload) from unnest(${payloads}::text[]) payload`.execute(tx);
}

/** The number of agents with a valid credential, connected or not. */
export async function countAgents(db: Db): Promise<number> {
  const { count } = await db
    .selectFrom('agent_credentials')
    .select((eb) => eb.fn.countAll<number>().as('count'))
    .where('revoked_at', 'is', null)
    .executeTakeFirstOrThrow();
  return Number(count);
}
