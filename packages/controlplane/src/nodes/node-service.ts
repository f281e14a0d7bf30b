import { randomBytes } from 'node:crypto';
import type { CreateNodeRequest, JoinTokenView } from '@hoodcloud/contracts/http/nodes';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { hashAgentSecret } from './agent-credentials.ts';

/** The chain's profile has no such node type. */
export class UnknownNodeTypeError extends DomainError {
  constructor(nodeType: string, chainProfileId: string, known: readonly string[]) {
    super(
      'unknown_node_type',
      `The chain ${chainProfileId} has no node type "${nodeType}"; its profile defines ${known.join(', ')}.`,
      { node_type: nodeType, known: [...known] },
    );
  }
}

/**
 * Registers a node before its agent joins.
 * @returns its ID
 * @throws ConfigFileNotFoundError when the chain has no profile, UnknownNodeTypeError, or a unique violation of the
 * name
 */
export async function addNode(
  db: Db,
  chains: Pick<ChainFiles, 'latest'>,
  { reason, ...node }: CreateNodeRequest,
  actor: string,
): Promise<string> {
  const latest = await chains.latest(node.chain_profile_id);
  const { profile } = await latest.chains.profile(node.chain_profile_id);
  if (!profile.node_types.includes(node.node_type)) {
    throw new UnknownNodeTypeError(node.node_type, node.chain_profile_id, profile.node_types);
  }
  return insertNode(db, { ...node, reason }, actor);
}

export interface NewNode extends CreateNodeRequest {
  readonly pending_approval?: boolean;
  readonly observe_only?: boolean;
}

/** A removed node gives up its name, and keeps it as a prefix. */
export async function releaseRemovedName(db: Db, name: string): Promise<void> {
  await db
    .updateTable('nodes')
    .set({ name: sql<string>`left(name, 83) || '.removed-' || left(id::text, 8)` })
    .where('name', '=', name)
    .where('removed_at', 'is not', null)
    .execute();
}

/** Stores a node without checking its chain. */
export async function insertNode(db: Db, { reason, ...node }: NewNode, actor: string): Promise<string> {
  await releaseRemovedName(db, node.name);
  const { id } = await db
    .insertInto('nodes')
    .values({ ...node, labels: json(node.labels), variables: json(node.variables) })
    .returning('id')
    .executeTakeFirstOrThrow();
  const data = { name: node.name, chain_profile_id: node.chain_profile_id, reason: reason ?? null };
  await appendEvent(db, { kind: 'node_added', ...nodeSubject(id), actor, data });
  return id;
}

export interface NewJoinToken {
  readonly nodeId: string;
  readonly expiresInSeconds: number;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/** Creates a single-use join token and expires the node's other unused tokens. */
export async function issueJoinToken(
  db: Db,
  { nodeId, expiresInSeconds, actor, reason }: NewJoinToken,
): Promise<JoinTokenView> {
  const now = new Date();
  const expiresAt = new Date(now.getTime() + expiresInSeconds * 1000);
  await db
    .updateTable('join_tokens')
    .set({ expires_at: now })
    .where('node_id', '=', nodeId)
    .where('used_at', 'is', null)
    .where('expires_at', '>', now)
    .execute();
  const token = `hcjoin_${randomBytes(32).toString('base64url')}`;
  await db
    .insertInto('join_tokens')
    .values({ node_id: nodeId, token_hash: hashAgentSecret(token), created_by: actor, expires_at: expiresAt })
    .execute();
  const data = { expires_at: expiresAt.toISOString(), reason: reason ?? null };
  await appendEvent(db, { kind: 'join_token_issued', ...nodeSubject(nodeId), actor, data });
  return { node_id: nodeId, join_token: token, expires_at: expiresAt.toISOString() };
}
