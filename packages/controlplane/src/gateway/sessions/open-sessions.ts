import type { Hello } from '@hoodcloud/contracts/wire/agent-v1';
import { sql } from 'kysely';
import { batched } from '../../db/batched.ts';
import type { Database, Db } from '../../db/database.ts';
import { dropMissingComponents, upsertComponents } from '../../health/component-store.ts';
import {
  closeStreamsOfNode,
  endSessions,
  endSessionsOfNodes,
  notifyGateways,
  type SessionEnd,
} from '../../nodes/agent-session-store.ts';
import { insertSessions, type NewSession, storeHosts } from '../../nodes/new-sessions.ts';
import { type AuthenticateAgent, type AuthenticatedNode, agentAuthenticator } from './authenticate-agent.ts';
import { alternates, quarantineClone } from './identity-quarantine.ts';

/** An authenticated agent that has sent hello. */
export interface Arrival {
  readonly node: AuthenticatedNode;
  readonly hello: Hello;
}

/** `credential_revoked` means that the node has joined again since it was authenticated. */
export type OpenedSession = NewSession | 'quarantined' | 'credential_revoked';

/**
 * Opens sessions and stores their components in one transaction with a constant number of statements. A node's existing
 * session is superseded on any gateway, because half-open connections are normal. A session is refused if the node is
 * quarantined or the session reveals a cloned host.
 * @param arrivals at most one per node
 * @returns the results in the order of `arrivals`
 */
export function openSessions(db: Database, gatewayId: string, arrivals: readonly Arrival[]): Promise<OpenedSession[]> {
  return db.transaction().execute(async (tx) => {
    const quarantined = await lockNodes(tx, arrivals);
    const nonces = await noncesOfValidCredentials(tx, arrivals);
    const admitted = arrivals.filter(({ node }) => nonces.has(node.nodeId) && !quarantined.has(node.nodeId));
    await endSessionsOfNodes(tx, nodeIdsOf(admitted), 'superseded');
    const sessions = await insertSessions(tx, gatewayId, admitted);
    for (const { node, hello } of admitted) {
      if (!alternates(nonces.get(node.nodeId) ?? [], hello.instanceNonce)) continue;
      await quarantineClone(tx, node, hello);
      await closeStreamsOfNode(tx, node.nodeId, 'quarantined');
      sessions.delete(node.nodeId);
    }
    const welcome = admitted.filter(({ node }) => sessions.has(node.nodeId));
    await storeHosts(tx, welcome);
    const reports = welcome.map(({ node, hello }) => ({ nodeId: node.nodeId, components: hello.components }));
    await upsertComponents(tx, reports);
    await dropMissingComponents(tx, reports);
    await notifyGateways(
      tx,
      [...sessions.values()].map(({ nodeId, sessionId }) => ({
        nodeId,
        keepSessionId: sessionId,
        reason: 'superseded',
      })),
    );
    return nodeIdsOf(arrivals).map((id) => sessions.get(id) ?? (nonces.has(id) ? 'quarantined' : 'credential_revoked'));
  });
}

function nodeIdsOf(arrivals: readonly Arrival[]): string[] {
  return arrivals.map(({ node }) => node.nodeId);
}

/**
 * Serializes connects per node, so that the second sees the first one's session.
 * @returns the quarantined nodes
 */
async function lockNodes(tx: Db, arrivals: readonly Arrival[]): Promise<Set<string>> {
  const rows = await tx
    .selectFrom('nodes')
    .select(['id', 'quarantined_at'])
    .where('id', 'in', nodeIdsOf(arrivals))
    .orderBy('id')
    .forNoKeyUpdate()
    .execute();
  return new Set(rows.filter((row) => row.quarantined_at).map(({ id }) => id));
}

/** The nonces of each node's sessions with its credential, newest first. Omits nodes whose credential is revoked. */
async function noncesOfValidCredentials(tx: Db, arrivals: readonly Arrival[]): Promise<Map<string, string[]>> {
  const { rows } = await sql<{ node_id: string; nonces: string[] }>`
    select c.node_id, array(select s.instance_nonce from agent_sessions s
                             where s.node_id = c.node_id and s.connected_at >= c.created_at
                             order by s.connected_at desc limit 50) as nonces
      from agent_credentials c
     where c.id = any(${arrivals.map(({ node }) => node.credentialId)}::uuid[]) and c.revoked_at is null`.execute(tx);
  return new Map(rows.map(({ node_id, nonces }) => [node_id, nonces]));
}

interface Ending {
  readonly sessionId: string;
  readonly reason: SessionEnd;
}

/** The database operations at the start and end of a stream. */
export interface SessionBatches {
  readonly authenticate: AuthenticateAgent;
  readonly open: (arrival: Arrival) => Promise<OpenedSession>;
  readonly end: (ending: Ending) => Promise<void>;
}

/** Batches these operations, because a gateway or network failure makes thousands of agents reconnect at once. */
export function sessionBatches(db: Database, gatewayId: string): SessionBatches {
  return {
    authenticate: agentAuthenticator(db),
    open: batched((arrivals: Arrival[]) => openSessions(db, gatewayId, arrivals), { keyOf: ({ node }) => node.nodeId }),
    end: batched(async (endings: Ending[]) => {
      for (const reason of new Set(endings.map((ending) => ending.reason))) {
        const ids = endings.filter((ending) => ending.reason === reason).map(({ sessionId }) => sessionId);
        await endSessions(db, ids, reason);
      }
    }),
  };
}
