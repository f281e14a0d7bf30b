import type { Hello } from '@hoodcloud/contracts/wire/agent-v1';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../../db/database.ts';
import { storableText } from '../../db/storable-json.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { setQuarantined } from '../../nodes/node-identity.ts';
import type { AuthenticatedNode } from './authenticate-agent.ts';

const ACTOR = 'system:gateway';

/**
 * Whether an agent instance reappears after another replaced it (A, B, A). A restarted agent uses a new nonce, so this
 * only happens when two live hosts share one identity.
 * @param earlier the nonces of the node's sessions, newest first
 */
export function alternates(earlier: readonly string[], nonce: string): boolean {
  const lastOther = earlier.findIndex((one) => one !== nonce);
  return lastOther >= 0 && earlier.slice(lastOther).includes(nonce);
}

/**
 * Quarantines a node whose credential is used by two hosts. Neither is upgraded until an operator joins the right one
 * with a new token. Opens at most one incident.
 */
export async function quarantineClone(tx: Db, node: AuthenticatedNode, hello: Hello): Promise<void> {
  await setQuarantined(tx, node.nodeId, true);
  const sessions = await tx
    .selectFrom('agent_sessions')
    .select(['instance_nonce', 'hostname', 'boot_id'])
    .where('node_id', '=', node.nodeId)
    .where('connected_at', '>=', node.credentialCreatedAt)
    .orderBy('connected_at', 'desc')
    .limit(3)
    .execute();
  const why = reason('node_quarantined', { node: node.nodeName });
  await appendEvent(tx, {
    kind: 'node_quarantined',
    ...nodeSubject(node.nodeId),
    reason: why,
    actor: ACTOR,
    data: { sessions },
  });
  await openIncident(tx, {
    category: 'identity_cloned',
    severity: 'critical',
    nodeId: node.nodeId,
    dedupeKey: `identity_cloned:${node.nodeId}`,
    summary:
      `Two hosts claim to be ${node.nodeName} (last seen: ${storableText(hello.hostname, 255)}). Stop the one that is ` +
      `not the node, then join the other with a new token: hoodctl node join-token ${node.nodeName}`,
    reason: why,
    actor: ACTOR,
    details: { sessions },
  });
}
