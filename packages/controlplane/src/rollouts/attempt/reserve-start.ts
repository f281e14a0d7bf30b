import { budgetGroupOf } from '@hoodcloud/domain/policy/disruption-budget-facts';
import type { ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { purposeOf } from '@hoodcloud/domain/rollout/gates/start-gate';
import { askGates } from '@hoodcloud/domain/rollout/gates/start-gates';
import { decisionContext } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { databaseNow } from '../../db/database-clock.ts';
import { loadPolicies } from '../../policies/load-policies.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { nodeFacts } from '../snapshot/rollout-facts.ts';
import type { RolloutNodeRow } from '../store/rollout-row.ts';

/**
 * Whether the node may start now. Every start gate is re-evaluated with fresh facts, under the locks of the limits that
 * the node counts against. The calling transaction either starts the attempt or gives up the slot, so two rollouts
 * never both take the last slot and nothing starts on a stale decision. An offer does not reserve a slot; the first
 * attempt to start gets it.
 *
 * To avoid deadlocks, every caller takes these locks in name order, after locking the rollout and node rows.
 */
export async function reserveStart(db: Db, chains: ChainLimits, row: RolloutNodeRow): Promise<boolean> {
  const node = await scopedNode(db, row.node_id);
  const locked = await limitsOf(db, chains, node);
  if (locked.length === 0) return everyGateOpens(db, chains, row);
  for (const name of locked) await sql`select pg_advisory_xact_lock(hashtextextended(${name}, 0))`.execute(db);
  // A budget created while this call waited is not locked, so give up and let the node be offered again.
  const now = await limitsOf(db, chains, node);
  if (now.some((name) => !locked.includes(name))) return false;
  return everyGateOpens(db, chains, row);
}

async function everyGateOpens(db: Db, chains: ChainLimits, row: RolloutNodeRow): Promise<boolean> {
  const now = await databaseNow(db);
  const snapshot = await loadRolloutSnapshot(db, row.rollout_id, chains, new Date(now), { only: row.node_id });
  if (!snapshot) return false;
  const context = { ...decisionContext(snapshot, now), offered: [] };
  const facts = nodeFacts(row);
  const candidate = { row: facts, purpose: purposeOf(facts) };
  const { holds, stop } = askGates(candidate, { ...context, underway: context.inFlight.length, chosen: [] });
  return stop === null && holds.length === 0;
}

/** Names of all limits that the node's start counts against, sorted. */
async function limitsOf(db: Db, chains: ChainLimits, node: ScopedNode): Promise<string[]> {
  const budgets = await loadPolicies(db, 'disruption_budget');
  const quorum = (await chains.quorum?.(node.chainProfileId)) ?? null;
  const names = budgets.flatMap(({ name, spec }) => {
    const group = budgetGroupOf({ scope: spec.scope, per: spec.per ?? null }, node);
    return group === null ? [] : [`disruption_budget/${name}/${group}`];
  });
  return [...names, ...(quorum === null ? [] : [`quorum/${node.chainProfileId}`])].sort();
}

async function scopedNode(db: Db, nodeId: string): Promise<ScopedNode> {
  const { chain_profile_id, node_type, labels } = await db
    .selectFrom('nodes')
    .select(['chain_profile_id', 'node_type', 'labels'])
    .where('id', '=', nodeId)
    .executeTakeFirstOrThrow();
  return { chainProfileId: chain_profile_id, nodeType: node_type, labels: labels as ScopedNode['labels'] };
}
