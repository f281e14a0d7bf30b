import type { EnrollmentTokenView } from '@hoodcloud/contracts/http/enrollment';
import type { FoundHealth } from '@hoodcloud/contracts/presets/found-health';
import { sql } from 'kysely';
import { type Database, type Db, json } from '../db/database.ts';
import { platformOf } from '../db/storable-json.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import { hashAgentSecret, replaceCredential } from '../nodes/agent-credentials.ts';
import { nameByDiscovery } from '../nodes/naming.ts';
import { admitNode, noteJoined } from '../nodes/node-identity.ts';
import { insertNode } from '../nodes/node-service.ts';
import { updateNode } from '../nodes/update-node.ts';
import { EnrollmentRefusedError, type HostToEnroll, type NodeToEnroll } from './enroll-request.ts';
import { countUse, lockToken, requireActive } from './enrollment-tokens.ts';
import { arrivingNode } from './move-node.ts';

/** What a chain's profile must cover for a node. */
export interface ChainNeeds {
  readonly chainId: string;
  readonly nodeType: string;
  readonly components: readonly {
    readonly binaryName: string;
    readonly preset: string;
    readonly health?: FoundHealth | undefined;
    readonly artifactKind: 'file' | 'image';
  }[];
}

/**
 * Gives each new chain of these nodes its profile, and adds new clients to a stored one.
 * @returns notes for the operator
 * @throws DomainError if a node does not fit its chain
 */
export type PrepareChain = (tx: Db, nodes: readonly ChainNeeds[], actor: string) => Promise<string[]>;

export interface EnrolledHost {
  readonly nodes: { readonly nodeId: string; readonly nodeName: string; readonly credential: string }[];
  readonly pendingApproval: boolean;
  readonly notes: string[];
}

/**
 * Registers all nodes of a host, or none. A token gives access to no existing node but the one that it moves.
 * @throws TokenRefusedError, EnrollmentRefusedError, and what `prepareChain` throws
 */
export function enrollHost(db: Database, prepareChain: PrepareChain, host: HostToEnroll): Promise<EnrolledHost> {
  return db.transaction().execute(async (tx) => {
    await lockEnrollments(tx);
    const token = await lockToken(tx, host.token);
    const repeated = await repeatAnswer(tx, token, host);
    if (repeated !== null) return repeated;
    requireActive(token);
    await countUse(tx, token.id);
    if (token.moves_node_id !== undefined) return moveIn(tx, prepareChain, token, token.moves_node_id, host);
    const enrolled: EnrolledHost = { nodes: [], pendingApproval: token.requires_approval, notes: [] };
    // A host that nobody has approved must not decide a chain's profile.
    if (!token.requires_approval) enrolled.notes.push(...(await prepareChain(tx, host.nodes, actorOf(token))));
    for (const node of host.nodes) {
      const name = await freeName(tx, node);
      if (name !== node.name) enrolled.notes.push(`Another node is called ${node.name}, so this one is ${name}.`);
      const nodeId = await register(tx, token, host, { ...node, name });
      enrolled.nodes.push({ nodeId, nodeName: name, credential: await replaceCredential(tx, nodeId) });
    }
    return enrolled;
  });
}

async function moveIn(
  tx: Db,
  prepareChain: PrepareChain,
  token: EnrollmentTokenView,
  nodeId: string,
  host: HostToEnroll,
): Promise<EnrolledHost> {
  const node = await arrivingNode(tx, nodeId, host);
  const notes = await prepareChain(tx, [node], actorOf(token));
  await updateNode(tx, nodeId, { labels: { host: null, ...host.labels, ...token.labels } }, actorOf(token));
  await tx.deleteFrom('node_enrollments').where('node_id', '=', nodeId).execute();
  await recordJoin(tx, token, host, nodeId, node);
  const credential = await replaceCredential(tx, nodeId);
  return { nodes: [{ nodeId, nodeName: node.name, credential }], pendingApproval: false, notes };
}

/** Lets a pending node connect, and gives its chain a profile if it has none. Has no effect on any other node. */
export async function approveNode(
  tx: Db,
  prepareChain: PrepareChain,
  nodeId: string,
  { actor, reason }: { readonly actor: string; readonly reason?: string | undefined },
): Promise<void> {
  await lockEnrollments(tx);
  const node = await admitNode(tx, nodeId);
  if (node === undefined) return;
  const { components } = await tx
    .selectFrom('node_enrollments')
    .select('components')
    .where('node_id', '=', nodeId)
    .executeTakeFirstOrThrow();
  const needs = { chainId: node.chain_profile_id, nodeType: node.node_type, components };
  await prepareChain(tx, [needs as unknown as ChainNeeds], actor);
  const data = { reason: reason ?? null };
  await appendEvent(tx, { kind: 'node_approved', ...nodeSubject(nodeId), actor, data });
}

/** One at a time across gateways, so that two hosts never pick the same name or both make a chain's profile. */
export async function lockEnrollments(tx: Db): Promise<void> {
  await sql`select pg_advisory_xact_lock(hashtext('hoodcloud enrollment'))`.execute(tx);
}

function actorOf({ id }: EnrollmentTokenView): string {
  return `system:enrollment-token-${id}`;
}

/**
 * Answers a request again, with new credentials, if its nodes were registered but have never connected. That use of the
 * token is already counted.
 */
async function repeatAnswer(tx: Db, token: EnrollmentTokenView, host: HostToEnroll): Promise<EnrolledHost | null> {
  if (token.status === 'revoked') return null;
  const rows = await tx
    .selectFrom('node_enrollments as e')
    .innerJoin('nodes as n', 'n.id', 'e.node_id')
    .select(['n.id', 'n.name', 'n.chain_profile_id', 'n.pending_approval', 'e.local_name'])
    .where('e.retry_key_hash', '=', hashAgentSecret(host.retryKey))
    .where('e.token_id', '=', token.id)
    .where('n.removed_at', 'is', null)
    .where(sql<boolean>`coalesce(n.last_heartbeat_at < n.joined_at, true)`)
    .where(
      sql<boolean>`not exists (select from agent_sessions s where s.node_id = n.id and s.connected_at > ${token.created_at})`,
    )
    .execute();
  const known = host.nodes.flatMap(
    ({ localName, chainId }) =>
      rows.find((row) => row.local_name === localName && row.chain_profile_id === chainId) ?? [],
  );
  if (known.length < host.nodes.length) return null;
  const nodes: EnrolledHost['nodes'] = [];
  for (const { id, name } of known)
    nodes.push({ nodeId: id, nodeName: name, credential: await replaceCredential(tx, id) });
  return { nodes, pendingApproval: known.some((row) => row.pending_approval), notes: [] };
}

/** A node that left is still in the fleet, and would be listed twice. */
async function refuseDuplicate(tx: Db, formerNodeId: string): Promise<void> {
  const former = await tx
    .selectFrom('nodes')
    .select('name')
    .where('id', '=', formerNodeId)
    .where('removed_at', 'is', null)
    .executeTakeFirst();
  if (former === undefined) return;
  throw new EnrollmentRefusedError(
    `this node is still in the fleet as ${former.name}. To reconnect it, run \`hoodctl node join-token ${former.name}\`, and run the command that it prints here. If it is a different node, add --name NAME to this line`,
  );
}

/** Hosts often share a host name, so a taken name gets a number. */
async function freeName(tx: Db, { name, exactName, formerNodeId }: NodeToEnroll): Promise<string> {
  if (!exactName && formerNodeId !== undefined) await refuseDuplicate(tx, formerNodeId);
  const stem = name.slice(0, 90);
  const rows = await tx
    .selectFrom('nodes')
    .select('name')
    .where(sql<boolean>`starts_with(name, ${stem})`)
    .where('removed_at', 'is', null)
    .execute();
  const taken = new Set(rows.map((row) => row.name));
  if (!taken.has(name)) return name;
  if (exactName) {
    throw new EnrollmentRefusedError(
      `another node is called ${name}: choose another --name, or remove that node with \`hoodctl node remove ${name}\``,
    );
  }
  let number = 2;
  while (taken.has(`${stem}-${number}`)) number += 1;
  return `${stem}-${number}`;
}

async function register(tx: Db, token: EnrollmentTokenView, host: HostToEnroll, node: NodeToEnroll): Promise<string> {
  const actor = actorOf(token);
  const nodeId = await insertNode(
    tx,
    {
      name: node.name,
      chain_profile_id: node.chainId,
      node_type: node.nodeType,
      labels: { ...host.labels, ...token.labels },
      variables: {},
      pending_approval: token.requires_approval,
      observe_only: host.observeOnly,
    },
    actor,
  );
  await recordJoin(tx, token, host, nodeId, node);
  return nodeId;
}

async function recordJoin(
  tx: Db,
  token: EnrollmentTokenView,
  host: HostToEnroll,
  nodeId: string,
  node: NodeToEnroll,
): Promise<void> {
  const actor = actorOf(token);
  await tx
    .insertInto('node_enrollments')
    .values({
      node_id: nodeId,
      token_id: token.id,
      retry_key_hash: hashAgentSecret(host.retryKey),
      local_name: node.localName,
      components: json(
        node.components.map(({ binaryName, preset, artifactKind, health }) => ({
          binaryName,
          preset,
          artifactKind,
          health,
        })),
      ),
    })
    .execute();
  await nameVersions(tx, nodeId, node.components, actor);
  await noteJoined(tx, nodeId, platformOf(host.platform));
  const data = { hostname: host.hostname, agent_version: host.agentVersion, ...host.platform };
  await appendEvent(tx, { kind: 'node_joined', ...nodeSubject(nodeId), actor, data });
}

/** Records the versions that the host discovered. */
export async function nameVersions(
  tx: Db,
  nodeId: string,
  components: NodeToEnroll['components'],
  actor: string,
): Promise<void> {
  for (const component of components) {
    if (component.version !== '' && component.checksum !== '')
      await nameByDiscovery(tx, { nodeId, ...component }, actor);
  }
}
