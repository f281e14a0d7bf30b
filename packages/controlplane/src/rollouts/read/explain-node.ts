import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { explainIdleNode, type IdleNodeFacts, unfitReasons } from '@hoodcloud/domain/explain/explain-idle-node';
import type { NodeHold } from '@hoodcloud/domain/node/node-hold';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { reasonView } from '../../http/views.ts';
import type { ChainLimits } from '../snapshot/load-rollout-snapshot.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { listRolloutNodes } from './rollout-node-read-model.ts';

/**
 * Explains a node's state. Lists its reasons in each active rollout, the one upgrading it first, or why no rollout
 * includes it. Then adds what would block an upgrade and, for an idle node, how its last attempt failed.
 */
export async function explainNodeNow(db: Db, chains: ChainLimits, node: NodeView): Promise<ReasonView[]> {
  const rows = await newestRows(db, node.id);
  const facts = idleFacts(node);
  const underWay = rows.filter(isUnderWay);
  if (underWay.length > 0) {
    const why: ReasonView[] = [];
    for (const { rollout_id } of underWay) {
      // The queued components of a group all give the same reason.
      const own = await explainInRollout(db, chains, rollout_id, node.id);
      why.push(...own.filter(({ sentence }) => !why.some((said) => said.sentence === sentence)));
    }
    const unfit = (await named(db, unfitReasons(facts, Date.now()))).filter(({ code }) => !isSaid(code, why));
    return [...why, ...unfit];
  }
  const idle = await named(db, explainIdleNode(facts, Date.now()));
  const [last] = rows;
  if (last?.status !== 'failed' && last?.status !== 'rolled_back') return idle;
  return [...idle, ...(await explainInRollout(db, chains, last.rollout_id, node.id))];
}

/** Treats `agent_silent` and `agent_offline` as the same reason. */
function isSaid(code: string, why: readonly ReasonView[]): boolean {
  return why.some((said) => said.code === code || (code === 'agent_offline' && said.code === 'agent_silent'));
}

async function named(db: Db, reasons: readonly Reason[]): Promise<ReasonView[]> {
  return (await nameNodesIn(db, reasons)).map(reasonView);
}

/** Enough for the running rollout, an earlier one that is still finishing, and the first queued components. */
const NEWEST_ROWS = 5;

async function newestRows(db: Db, nodeId: string) {
  const active = sql<boolean>`r.status = any(${[...ACTIVE_ROLLOUT_STATUSES]})`;
  return db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('rollouts as r', 'r.id', 'rn.rollout_id')
    .select(['rn.rollout_id', 'rn.status', 'rn.attempt_count', 'rn.requested_attempt', active.as('active')])
    .where('rn.node_id', '=', nodeId)
    .orderBy(sql`rn.status in ('in_progress', 'validating')`, 'desc')
    .orderBy(active, 'desc')
    .orderBy(sql`r.status = 'pending'`)
    .orderBy('r.created_at', 'desc')
    .limit(NEWEST_ROWS)
    .execute();
}

type NodesRow = Awaited<ReturnType<typeof newestRows>>[number];

function isUnderWay({ status, active, attempt_count, requested_attempt }: NodesRow): boolean {
  const retried = status !== 'pending' && status !== 'skipped' && requested_attempt > attempt_count;
  return active || retried || isInFlight(status);
}

async function explainInRollout(db: Db, chains: ChainLimits, rolloutId: string, nodeId: string): Promise<ReasonView[]> {
  const { items } = await listRolloutNodes(db, chains, rolloutId, { node_id: [nodeId], limit: 1 });
  return items[0]?.why ?? [reasonView(reason('not_in_rollout', { node: nodeId }))];
}

function idleFacts(node: NodeView): IdleNodeFacts {
  return {
    nodeId: node.id,
    joined: node.joined_at !== null,
    online: node.online,
    lastHeartbeatAt: node.last_heartbeat_at === null ? null : Date.parse(node.last_heartbeat_at),
    quarantined: node.quarantined_at !== null,
    hold: holdOf(node),
    removed: Boolean(node.removed_at),
    pendingApproval: node.pending_approval === true,
    observeOnly: node.observe_only === true,
  };
}

function holdOf({ holds }: NodeView): NodeHold | null {
  const hold = holds.find(({ kind }) => kind === 'hold');
  if (!hold?.expires_at) return null;
  return { actor: hold.actor, reason: hold.reason, until: Date.parse(hold.expires_at) };
}
