import { reason } from '@hoodcloud/domain/reasons/reasons';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import { resolveNodeIncidents } from '../incidents/incident-service.ts';
import { revokeCredential } from '../nodes/agent-credentials.ts';
import { noteRemoved } from '../nodes/node-identity.ts';
import { transitionNode } from '../nodes/node-transition.ts';
import { restateSkipped } from '../rollouts/store/rollout-node-transition.ts';

/**
 * Takes a node out of the fleet and keeps its history. Has no effect on a removed or unknown node.
 * @throws DomainError `node_busy`
 */
export async function removeNode(
  tx: Db,
  nodeId: string,
  { actor, reason: why }: { readonly actor: string; readonly reason?: string | undefined },
): Promise<void> {
  // Rollouts lock their rows before the node, so this must too.
  await leaveRollouts(tx, nodeId, actor);
  const node = await tx
    .selectFrom('nodes')
    .select(['name', 'state', 'maintenance_owner'])
    .where('id', '=', nodeId)
    .where('removed_at', 'is', null)
    .forNoKeyUpdate()
    .executeTakeFirst();
  if (!node) return;
  await requireIdle(tx, nodeId, node.name, 'remove');
  const change = { nodeId, actor, reason: reason('node_removed') };
  if (node.state !== 'terminated' && node.state !== 'failed') {
    if (node.state !== 'terminating') {
      const owner = node.maintenance_owner === null ? {} : { rolloutId: node.maintenance_owner };
      await transitionNode(tx, { ...change, ...owner, from: node.state, to: 'terminating' });
    }
    await transitionNode(tx, { ...change, from: 'terminating', to: 'terminated' });
  }
  await noteRemoved(tx, nodeId);
  await revokeCredential(tx, nodeId);
  await resolveNodeIncidents(tx, nodeId, 'all', { actor, why: 'the node was removed' });
  const data = { name: node.name, reason: why ?? null };
  await appendEvent(tx, { kind: 'node_removed', ...nodeSubject(nodeId), actor, data });
}

/** An active rollout that has skipped the node would otherwise end as a failure, and advise a retry that is refused. */
async function leaveRollouts(tx: Db, nodeId: string, actor: string): Promise<void> {
  const { rows } = await sql<{ rolloutId: string; why: string | null }>`
    select r.id as "rolloutId", n.status_reason as why from rollout_nodes n join rollouts r on r.id = n.rollout_id
     where n.node_id = ${nodeId} and n.status = 'skipped' and r.status = any(${[...ACTIVE_ROLLOUT_STATUSES]})`.execute(
    tx,
  );
  for (const { rolloutId, why } of rows) {
    if (needsUpgrade(why)) await restateSkipped(tx, { rolloutId, nodeId }, reason('node_removed'), actor);
  }
}

/** @throws DomainError `node_busy` */
export async function requireIdle(tx: Db, nodeId: string, name: string, verb: string): Promise<void> {
  const { rows } = await sql<{ id: string }>`
    select r.id from rollout_nodes n join rollouts r on r.id = n.rollout_id
     where n.node_id = ${nodeId}
       and (n.status in ('in_progress', 'validating')
            or (n.status = 'pending' and n.stage_state in ('staging', 'staged', 'armed')
                and r.status = any(${[...ACTIVE_ROLLOUT_STATUSES]})))`.execute(tx);
  if (rows[0] !== undefined)
    throw new DomainError(
      'node_busy',
      `Rollout ${rows[0].id} is upgrading or has staged ${name}. Wait for it, or cancel it, then ${verb} the node.`,
      { rollout_id: rows[0].id },
    );
}
