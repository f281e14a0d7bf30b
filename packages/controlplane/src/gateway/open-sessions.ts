import type { Hello } from '@hoodcloud/contracts/wire/agent-v1';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { dropMissingComponents, upsertComponents } from '../health/component-store.ts';
import { closeStreamsOfNode, endSessionsOfNodes, notifyGateways } from './agent-session-store.ts';
import type { AuthenticatedNode } from './authenticate-agent.ts';
import { alternates, quarantineClone } from './identity-quarantine.ts';
import { platformOf, storableJson, storableText } from './storable-json.ts';

/** An agent that has shown its credential and said hello. */
export interface Arrival {
  readonly node: AuthenticatedNode;
  readonly hello: Hello;
}

interface NewSession {
  readonly nodeId: string;
  readonly sessionId: string;
  /** Grows with each session of a node. */
  readonly openedAt: number;
}

/** `credential_revoked`: the node has joined anew since it was authenticated. */
export type OpenedSession = NewSession | 'quarantined' | 'credential_revoked';

/**
 * Opens the nodes' sessions and stores their components, in one transaction and as many statements whatever their number. A
 * session that was open is superseded, on whatever gateway it is (half-open connections are normal, B3). Refused while the
 * node is quarantined, and when this very session betrays a cloned machine.
 * @param arrivals each node once
 * @returns in their order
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

/** One connect of a node at a time: whoever comes second sees the first one's session. @returns those in quarantine */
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

/** By node: the nonces of its sessions with this credential, newest first. One whose credential is revoked is not in it. */
async function noncesOfValidCredentials(tx: Db, arrivals: readonly Arrival[]): Promise<Map<string, string[]>> {
  const { rows } = await sql<{ node_id: string; nonces: string[] }>`
    select c.node_id, array(select s.instance_nonce from agent_sessions s
                             where s.node_id = c.node_id and s.connected_at >= c.created_at
                             order by s.connected_at desc limit 50) as nonces
      from agent_credentials c
     where c.id = any(${arrivals.map(({ node }) => node.credentialId)}::uuid[]) and c.revoked_at is null`.execute(tx);
  return new Map(rows.map(({ node_id, nonces }) => [node_id, nonces]));
}

/** @returns by node */
async function insertSessions(
  tx: Db,
  gatewayId: string,
  arrivals: readonly Arrival[],
): Promise<Map<string, NewSession>> {
  const said = arrivals.map(({ node, hello }) => ({
    node_id: node.nodeId,
    instance_nonce: hello.instanceNonce,
    boot_id: storableText(hello.bootId, 100),
    agent_version: storableText(hello.agentVersion, 50),
    hostname: storableText(hello.hostname, 255),
    os: storableText(hello.platform?.os ?? '', 20),
    arch: storableText(hello.platform?.arch ?? '', 20),
  }));
  // Not now(): two transactions that waited for one another may carry start times in the wrong order.
  const { rows } = await sql<NewSession>`
    insert into agent_sessions (gateway_id, connected_at, node_id, instance_nonce, boot_id, agent_version, hostname, os, arch)
    select ${gatewayId}, clock_timestamp(), s.*
      from jsonb_to_recordset(${storableJson(said)}::jsonb)
           as s(node_id uuid, instance_nonce text, boot_id text, agent_version text, hostname text, os text, arch text)
    returning node_id as "nodeId", id as "sessionId", extract(epoch from connected_at)::float8 as "openedAt"`.execute(
    tx,
  );
  return new Map(rows.map((row) => [row.nodeId, row]));
}

/** A host may be replaced by one of another kind: platform and components are what its agent says now. */
async function storeHosts(tx: Db, arrivals: readonly Arrival[]): Promise<void> {
  const platforms = arrivals.map(({ hello }) => platformOf(hello.platform));
  await sql`
    update nodes set platform = said.platform
      from unnest(${nodeIdsOf(arrivals)}::uuid[], ${platforms}::text[]) as said(id, platform)
     where nodes.id = said.id and said.platform is not null and nodes.platform is distinct from said.platform`.execute(
    tx,
  );
  const reports = arrivals.map(({ node, hello }) => ({ nodeId: node.nodeId, components: hello.components }));
  await upsertComponents(tx, reports);
  await dropMissingComponents(tx, reports);
}
