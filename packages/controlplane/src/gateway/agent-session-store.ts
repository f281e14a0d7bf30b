import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** Postgres channel by which gateways tell one another that a node's streams must end. */
export const SESSION_CHANNEL = 'agent_sessions';

export type SessionEnd =
  | 'superseded'
  | 'credential_revoked'
  | 'quarantined'
  | 'closed_by_agent'
  | 'bad_message'
  | 'heartbeat_timeout'
  | 'gateway_stopped';

/** Payload of the channel: every stream of the node but the one of `keepSessionId` ends for this reason. */
export interface StreamsMustEnd {
  readonly nodeId: string;
  readonly keepSessionId: string | null;
  readonly reason: 'superseded' | 'credential_revoked' | 'quarantined';
}

/** Ends these sessions' rows; one that has ended already keeps its reason. */
export async function endSessions(db: Db, sessionIds: readonly string[], reason: SessionEnd): Promise<void> {
  await endOpenSessions(db, sql`id = any(${sessionIds}::uuid[])`, reason);
}

/** Ends every session this gateway holds: it stops. */
export async function endSessionsOfGateway(db: Db, gatewayId: string): Promise<void> {
  await endOpenSessions(db, sql`gateway_id = ${gatewayId}`, 'gateway_stopped');
}

/** Ends the sessions of these nodes, on whatever gateway they are. */
export async function endSessionsOfNodes(db: Db, nodeIds: readonly string[], reason: SessionEnd): Promise<void> {
  await endOpenSessions(db, sql`node_id = any(${nodeIds}::uuid[])`, reason);
}

/** Locked in order: one gateway ends the sessions of a fleet while another supersedes them. */
async function endOpenSessions(db: Db, which: RawBuilder<unknown>, reason: SessionEnd): Promise<void> {
  await sql`
    update agent_sessions set ended_at = clock_timestamp(), end_reason = ${reason}
     where id = any(array(select id from agent_sessions where ${which} and ended_at is null
                           order by node_id for no key update))`.execute(db);
}

/** Ends the node's session and tells every gateway to end its streams, once the caller's transaction is committed. */
export async function closeStreamsOfNode(
  tx: Db,
  nodeId: string,
  reason: 'credential_revoked' | 'quarantined',
): Promise<void> {
  await endSessionsOfNodes(tx, [nodeId], reason);
  await notifyGateways(tx, [{ nodeId, keepSessionId: null, reason }]);
}

/** Heard by every gateway once the caller's transaction is committed. */
export async function notifyGateways(tx: Db, messages: readonly StreamsMustEnd[]): Promise<void> {
  const payloads = messages.map((message) => JSON.stringify(message));
  await sql`select pg_notify(${SESSION_CHANNEL}, payload) from unnest(${payloads}::text[]) payload`.execute(tx);
}

/** How many agents may connect, whether they do now or not. */
export async function countAgents(db: Db): Promise<number> {
  const { count } = await db
    .selectFrom('agent_credentials')
    .select((eb) => eb.fn.countAll<number>().as('count'))
    .where('revoked_at', 'is', null)
    .executeTakeFirstOrThrow();
  return Number(count);
}
