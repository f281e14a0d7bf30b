import { budgetGroupOf } from '@hoodcloud/domain/policy/disruption-budget-facts';
import { covers, type ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { selectAtStart } from '@hoodcloud/domain/rollout/decide/attempt-start';
import { sql } from 'kysely';
import { type Db, databaseNow } from '../../db/database.ts';
import { sentryBudget } from '../../policies/load-budgets.ts';
import { loadPolicies } from '../../policies/load-policies.ts';
import { loadQuorumRule } from '../../policies/load-quorum.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { nodeFacts } from '../snapshot/rollout-facts.ts';
import { scopedNodes } from '../store/batch-order-of.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';

/**
 * The ids of those nodes of a rollout that may start now. Every start gate is re-evaluated with fresh facts, under the
 * locks of the limits that they count against. The calling transaction either starts an attempt or gives up its slot,
 * so two rollouts never both take the last slot and nothing starts on a stale decision. An offer does not reserve a
 * slot; the first attempt to start gets it.
 */
export async function reserveStarts(
  db: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  rows: readonly RolloutNodeRow[],
): Promise<Set<string>> {
  const only = rows.map(({ node_id }) => node_id);
  if (only.length === 0) return new Set();
  // Retries start without an offer, so several at once would each see the same free slots.
  if (rollout.max_in_flight !== null || rollout.direction === 'rollback') {
    await sql`select pg_advisory_xact_lock(hashtextextended(${`in_flight/${rollout.id}`}, 0))`.execute(db);
  }
  if ((await lockLimits(db, chains, only)) === 'changed') return new Set();
  const now = await databaseNow(db);
  const snapshot = await loadRolloutSnapshot(db, rollout.id, chains, new Date(now), { only });
  return new Set(snapshot ? selectAtStart(snapshot, rows.map(nodeFacts), now) : []);
}

/**
 * Locks every limit that a start of these nodes counts against, until the transaction ends. To avoid deadlocks, every
 * caller takes these locks in name order, after locking the rollout.
 * @returns `changed` if a budget was created while this call waited. It is not locked, so nothing may start.
 */
export async function lockLimits(
  db: Db,
  chains: ChainLimits,
  nodeIds: readonly string[],
): Promise<'none' | 'locked' | 'changed'> {
  const nodes = [...(await scopedNodes(db, nodeIds)).values()];
  const names = await limitsOf(db, chains, nodes);
  if (names.length === 0) return 'none';
  await sql`select pg_advisory_xact_lock(hashtextextended(name, 0)) from unnest(${names}::text[]) as name`.execute(db);
  const locked = new Set(names);
  return (await limitsOf(db, chains, nodes)).every((name) => locked.has(name)) ? 'locked' : 'changed';
}

/** Names of all limits that the nodes' starts count against, sorted. */
async function limitsOf(db: Db, chains: ChainLimits, nodes: readonly ScopedNode[]): Promise<string[]> {
  const names = new Set<string>();
  for (const { name, spec } of await loadPolicies(db, 'disruption_budget')) {
    for (const node of nodes) {
      const group = budgetGroupOf({ scope: spec.scope, per: spec.per ?? null }, node);
      if (group !== null) names.add(`disruption_budget/${name}/${group}`);
    }
  }
  for (const chain of new Set(nodes.map(({ chainProfileId }) => chainProfileId))) {
    const { name, spec } = sentryBudget(chain);
    if (nodes.some((node) => covers(spec.scope, node))) names.add(`disruption_budget/${name}/${chain}`);
    if (await loadQuorumRule(db, chains, chain)) names.add(`quorum/${chain}`);
  }
  return [...names].sort();
}
