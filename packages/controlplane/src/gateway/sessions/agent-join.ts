import { status } from '@grpc/grpc-js';
import type { JoinRequest } from '@hoodcloud/contracts/wire/agent-v1';
import type { Database, Db } from '../../db/database.ts';
import { platformOf, storableText } from '../../db/storable-json.ts';
import { ENROLLMENT_TOKEN_PREFIX } from '../../enrollment/enrollment-tokens.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import { resolveNodeIncidents } from '../../incidents/incident-service.ts';
import { hashAgentSecret, replaceCredential } from '../../nodes/agent-credentials.ts';
import { noteJoined, redeemJoinToken, setQuarantined } from '../../nodes/node-identity.ts';
import { JoinRefusedError } from './gateway-error.ts';

const ACTOR = 'system:gateway';

export interface JoinedNode {
  readonly nodeId: string;
  readonly nodeName: string;
  /** Returned to the agent. Only its hash is stored. */
  readonly credential: string;
}

/**
 * Exchanges a single-use join token for the node's credential in one transaction, so a token yields exactly one
 * credential. Revokes the old credential and closes its streams. Also lifts a quarantine, because a clone cannot know
 * the new credential.
 * @throws JoinRefusedError: UNAUTHENTICATED for an unknown, used or expired token; FAILED_PRECONDITION for a node that
 * is terminating, terminated or failed
 */
export async function joinAgent(db: Database, request: JoinRequest): Promise<JoinedNode> {
  if (request.joinToken.startsWith(ENROLLMENT_TOKEN_PREFIX)) {
    const next = 'run the whole line from `hoodctl join-command`, or `hoodcloud-agent enroll`';
    throw new JoinRefusedError(
      status.UNAUTHENTICATED,
      `this is an enrollment token, not the token of one node: ${next}`,
    );
  }
  const tokenHash = hashAgentSecret(request.joinToken);
  return db.transaction().execute(async (tx) => {
    const token = await redeemJoinToken(tx, tokenHash);
    if (!token) throw await refusal(tx, tokenHash);
    const node = await tx
      .selectFrom('nodes')
      .select(['id', 'name', 'state', 'quarantined_at'])
      .where('id', '=', token.node_id)
      .forNoKeyUpdate()
      .executeTakeFirstOrThrow();
    if (node.state === 'terminated' || node.state === 'terminating' || node.state === 'failed') {
      throw new JoinRefusedError(
        status.FAILED_PRECONDITION,
        `node ${node.name} is ${node.state}: no agent may join it`,
      );
    }
    if (request.nodeIds.length > 0 && !request.nodeIds.includes(node.id)) {
      throw new JoinRefusedError(
        status.FAILED_PRECONDITION,
        `it is for ${node.name}, but this host has joined as another node. Use it on the host of ${node.name}, or add that node to agent.yaml. To replace this host's node with it, first run \`hoodcloud-agent leave\``,
      );
    }
    const credential = await replaceCredential(tx, node.id);
    if (node.quarantined_at) await liftQuarantine(tx, node.id);
    await noteJoined(tx, node.id, platformOf(request.platform));
    await appendEvent(tx, {
      kind: 'node_joined',
      ...nodeSubject(node.id),
      actor: ACTOR,
      data: {
        hostname: storableText(request.hostname, 255),
        agent_version: storableText(request.agentVersion, 50),
        os: storableText(request.platform?.os ?? '', 20),
        arch: storableText(request.platform?.arch ?? '', 20),
      },
    });
    return { nodeId: node.id, nodeName: node.name, credential };
  });
}

/** Explains why the token was rejected. */
async function refusal(tx: Db, tokenHash: Buffer): Promise<JoinRefusedError> {
  const token = await tx
    .selectFrom('join_tokens')
    .innerJoin('nodes', 'nodes.id', 'join_tokens.node_id')
    .select(['nodes.name', 'join_tokens.used_at', 'join_tokens.expires_at'])
    .where('token_hash', '=', tokenHash)
    .executeTakeFirst();
  const next = `create a new one with \`hoodctl node join-token ${token?.name ?? '<node>'}\``;
  if (!token) return new JoinRefusedError(status.UNAUTHENTICATED, `the join token is unknown: ${next}`);
  const why = token.used_at
    ? `was already used at ${token.used_at.toISOString()} and can be used only once`
    : `expired at ${token.expires_at.toISOString()}`;
  return new JoinRefusedError(status.UNAUTHENTICATED, `the join token of ${token.name} ${why}: ${next}`);
}

async function liftQuarantine(tx: Db, nodeId: string): Promise<void> {
  await setQuarantined(tx, nodeId, false);
  await resolveNodeIncidents(tx, nodeId, 'identity_cloned', { actor: ACTOR, why: 'the node joined with a new token' });
}
