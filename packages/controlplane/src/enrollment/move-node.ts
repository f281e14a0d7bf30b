import { DomainError } from '@hoodcloud/domain/state/errors';
import { sql } from 'kysely';
import { type Db, databaseNow } from '../db/database.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import { notFound } from '../http/problem-error.ts';
import { revokeCredential } from '../nodes/agent-credentials.ts';
import { isOnline } from '../nodes/liveness.ts';
import { noteMovedOut } from '../nodes/node-identity.ts';
import { NodeRemovedError } from '../nodes/update-node.ts';
import { EnrollmentRefusedError, type HostToEnroll, type NodeToEnroll } from './enroll-request.ts';
import { requireIdle } from './remove-node.ts';

/*
 * A node moves in three steps: its old host stops it for good and reports that, an operator gets a token for it, and the
 * new host enrolls with that token. Silence never counts as the first step, because a validator signs without its agent.
 */

/** Records that the node no longer runs on its old host. @throws DomainError `node_busy` */
export async function moveOut(tx: Db, nodeId: string, by: 'host' | 'operator', actor: string): Promise<void> {
  await requireIdle(tx, nodeId, (await lockNode(tx, nodeId)).name, 'move');
  await noteMovedOut(tx, nodeId);
  const data = { confirmed_by: by };
  await appendEvent(tx, { kind: 'node_moved_out', ...nodeSubject(nodeId), actor, data });
}

/**
 * Prepares for a token that moves the node: the old host's credential and earlier tokens of this kind are revoked.
 * @throws DomainError `node_may_run` | `node_busy` | `node_removed`
 */
export async function beginMove(tx: Db, nodeId: string, oldHostIsOff: boolean, actor: string): Promise<void> {
  const { name, moved_out_at, last_heartbeat_at } = await lockNode(tx, nodeId);
  if (moved_out_at === null || (await hasRunSince(tx, nodeId, moved_out_at))) {
    const advice = 'Run `hoodcloud-agent move-out` there, which stops the node and keeps it stopped.';
    if (isOnline(last_heartbeat_at, new Date(await databaseNow(tx)))) {
      throw new DomainError('node_may_run', `${name} is still on its old host, which is online. ${advice}`);
    }
    if (!oldHostIsOff) {
      throw new DomainError(
        'node_may_run',
        `The agent of ${name} is offline, but the node may still run on its old host. ${advice} If that host is powered off and will never start the node again, add --old-host-is-off.`,
      );
    }
    await moveOut(tx, nodeId, 'operator', actor);
  }
  await revokeCredential(tx, nodeId);
  await tx
    .updateTable('enrollment_tokens')
    .set({ revoked_at: sql<Date>`now()` })
    .where('moves_node_id', '=', nodeId)
    .where('revoked_at', 'is', null)
    .execute();
}

/**
 * The node of the new host that takes the place of the moved one, under the moved one's name and type.
 * @throws EnrollmentRefusedError, DomainError `node_removed`
 */
export async function arrivingNode(tx: Db, nodeId: string, { nodes }: HostToEnroll): Promise<NodeToEnroll> {
  const { name, chain_profile_id: chain, node_type, moved_out_at } = await lockNode(tx, nodeId);
  if (moved_out_at === null) {
    throw new EnrollmentRefusedError(
      `${name} has joined from another host since this line was made: stop the node here, so that it does not run twice`,
    );
  }
  const [only] = nodes;
  if (nodes.length === 1 && only?.chainId === chain) return { ...only, name, nodeType: node_type };
  const found = nodes.map(({ chainId }) => chainId).join(', ');
  throw new EnrollmentRefusedError(
    `this line moves ${name}, one node of ${chain}, but the new nodes of this host are on ${found}: select it with --only SERVICE, or name its chain with --chain ${chain}`,
  );
}

interface MovingNode {
  readonly name: string;
  readonly chain_profile_id: string;
  readonly node_type: string;
  readonly moved_out_at: Date | null;
  readonly last_heartbeat_at: Date | null;
}

async function lockNode(tx: Db, nodeId: string): Promise<MovingNode> {
  const node = await tx.selectFrom('nodes').selectAll().where('id', '=', nodeId).forNoKeyUpdate().executeTakeFirst();
  if (node === undefined) throw notFound('node', nodeId);
  if (node.removed_at !== null) throw new NodeRemovedError(node.name);
  return node;
}

/** A heartbeat from just before the stop may be stored a moment after the report of it. */
async function hasRunSince(tx: Db, nodeId: string, since: Date): Promise<boolean> {
  const running = await tx
    .selectFrom('node_components')
    .select('binary_name')
    .where('node_id', '=', nodeId)
    .where('active', '=', true)
    .where('updated_at', '>', new Date(since.getTime() + 10_000))
    .execute();
  return running.length > 0;
}
