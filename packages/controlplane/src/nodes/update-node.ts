import type { UpdateNodeRequest } from '@hoodcloud/contracts/http/nodes';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import { releaseRemovedName } from './node-service.ts';

export interface NodeUpdate extends UpdateNodeRequest {
  readonly node_type?: string;
}

/**
 * Changes a node's name, labels or type. A label whose value is null is removed.
 * @throws DomainError `node_removed`, or a unique violation of the name
 */
export async function updateNode(tx: Db, nodeId: string, update: NodeUpdate, actor: string): Promise<void> {
  const node = await tx
    .selectFrom('nodes')
    .select(['name', 'labels', 'node_type', 'removed_at'])
    .where('id', '=', nodeId)
    .forNoKeyUpdate()
    .executeTakeFirstOrThrow();
  if (node.removed_at !== null) throw new NodeRemovedError(node.name);
  const { name = node.name, node_type = node.node_type, reason = null } = update;
  const merged = Object.entries({ ...(node.labels as Record<string, string>), ...update.labels });
  const labels = Object.fromEntries(merged.flatMap(([key, value]) => (value === null ? [] : [[key, value] as const])));
  const sameLabels = JSON.stringify(labels) === JSON.stringify(node.labels);
  if (name === node.name && node_type === node.node_type && sameLabels) return;
  await releaseRemovedName(tx, name);
  await tx
    .updateTable('nodes')
    .set({ name, node_type, labels: json(labels), updated_at: sql<Date>`now()` })
    .where('id', '=', nodeId)
    .execute();
  const data = { name, previous_name: node.name, node_type, labels, reason };
  await appendEvent(tx, { kind: 'node_updated', ...nodeSubject(nodeId), actor, data });
}

export class NodeRemovedError extends DomainError {
  constructor(name: string) {
    super('node_removed', `${name} was removed from the fleet, so it cannot be changed.`, {});
  }
}
