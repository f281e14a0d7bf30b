import { type IdentifyRequest, NodeStanding } from '@hoodcloud/contracts/wire/agent-v1';
import { z } from 'zod';
import { batched } from '../../db/batched.ts';
import type { Db } from '../../db/database.ts';
import { hashAgentSecret, sameHash } from '../../nodes/agent-credentials.ts';
import { IS_VALIDATOR } from '../../nodes/down-validators.ts';
import { NotAuthenticatedError } from './gateway-error.ts';

/** The node that a credential belongs to. */
export interface AuthenticatedNode {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly chainProfileId: string;
  readonly isValidator: boolean;
  readonly credentialId: string;
  /** Sessions before this moment belonged to another credential. */
  readonly credentialCreatedAt: Date;
}

/** @throws NotAuthenticatedError when the credential is unknown or revoked, or the node is pending, terminated or failed */
export type AuthenticateAgent = (secret: string) => Promise<AuthenticatedNode>;

/** Agents that connect within this interval share the same database statements. */
const REST_MS = 100;

/** Looks up the credentials of many agents in one query. */
export function agentAuthenticator(db: Db): AuthenticateAgent {
  const find = batched((hashes: Buffer[]) => findCredentials(db, hashes), { restMs: REST_MS });
  return async (secret) => nodeOf(await find(hashAgentSecret(secret)));
}

async function findCredentials(db: Db, hashes: readonly Buffer[]) {
  const rows = await db
    .selectFrom('agent_credentials')
    .innerJoin('nodes', 'nodes.id', 'agent_credentials.node_id')
    .select([
      'nodes.id',
      'nodes.name',
      'nodes.state',
      'nodes.chain_profile_id',
      'nodes.pending_approval',
      'nodes.removed_at',
      IS_VALIDATOR.as('is_validator'),
      'agent_credentials.id as credential_id',
      'agent_credentials.secret_hash',
      'agent_credentials.created_at',
      'agent_credentials.revoked_at',
    ])
    .where('secret_hash', 'in', hashes)
    .execute();
  return hashes.map((hash) => rows.find((row) => sameHash(row.secret_hash, hash)));
}

function nodeOf(row: Awaited<ReturnType<typeof findCredentials>>[number]): AuthenticatedNode {
  if (!row)
    throw new NotAuthenticatedError(
      `the credential is unknown: ${REJOIN}. If the fleet does not list the node, run the line from \`hoodctl join-command\` instead`,
    );
  if (row.removed_at) {
    throw new NotAuthenticatedError(
      `node ${row.name} was removed: uninstall the agent, or run \`hoodcloud-agent leave\` and join again`,
    );
  }
  if (row.revoked_at) throw new NotAuthenticatedError(revokedMessage(row.name));
  if (row.state === 'terminated' || row.state === 'failed') {
    throw new NotAuthenticatedError(`node ${row.name} is ${row.state}: its agent can no longer connect`);
  }
  // Without a session, a pending node gets no command and cannot affect its chain's health.
  if (row.pending_approval) {
    throw new NotAuthenticatedError(`node ${row.name} is waiting for approval: hoodctl node approve ${row.name}`);
  }
  return {
    nodeId: row.id,
    nodeName: row.name,
    chainProfileId: row.chain_profile_id,
    isValidator: row.is_validator,
    credentialId: row.credential_id,
    credentialCreatedAt: row.created_at,
  };
}

const REJOIN = 'create a join token with `hoodctl node join-token` and run the command that it prints on this host';

/** The error message for a credential that a later join replaced. */
export function revokedMessage(nodeName: string): string {
  return `the credential of ${nodeName} was revoked when the node joined again: ${REJOIN}`;
}

/** What this control plane knows of a node and its credential. It changes nothing, and names nothing. */
export async function standingOf(db: Db, { nodeId, credential }: IdentifyRequest): Promise<NodeStanding> {
  if (!z.guid().safeParse(nodeId).success) return NodeStanding.UNKNOWN;
  const node = await db
    .selectFrom('nodes as n')
    .leftJoin('agent_credentials as c', (on) => on.onRef('c.node_id', '=', 'n.id').on('c.revoked_at', 'is', null))
    .select(['n.removed_at', 'c.secret_hash'])
    .where('n.id', '=', nodeId)
    .executeTakeFirst();
  if (node === undefined) return NodeStanding.UNKNOWN;
  if (node.removed_at !== null) return NodeStanding.REMOVED;
  const holds = node.secret_hash !== null && sameHash(node.secret_hash, hashAgentSecret(credential));
  return holds ? NodeStanding.MEMBER : NodeStanding.CREDENTIAL_REFUSED;
}
