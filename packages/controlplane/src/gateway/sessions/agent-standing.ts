import { type IdentifyRequest, NodeStanding } from '@hoodcloud/contracts/wire/agent-v1';
import { z } from 'zod';
import type { Db } from '../../db/database.ts';
import { hashAgentSecret, sameHash } from '../../nodes/agent-secret.ts';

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
