import { type BudgetFacts, budgetGroupOf, budgetLimit } from '../../policy/disruption-budget-facts.ts';
import { reason } from '../../reasons/reasons.ts';
import { isDown, isMember, isUnavailable } from '../snapshot/availability.ts';
import type { FleetNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { type GateContext, type Hold, OPEN, type StartGate, startingTally, wait } from './start-gate.ts';

/** Other rollouts free slots without waking this one, so it polls. */
const ASK_AGAIN_MS = 10_000;
/** The most nodes that a message names. */
const MOST_NAMES = 5;

/**
 * Keeps the unavailable nodes within each disruption budget, across all rollouts and chains, including rollbacks and
 * retries. A node that is down already counts, so it may start. Passing only leads to an offer: the slot is taken when
 * the attempt starts, and the gate is evaluated again then, under the budget's lock.
 */
export const disruptionBudget: StartGate = ({ row }, context) => {
  const { snapshot } = context;
  const node = snapshot.fleet.get(row.nodeId);
  if (!node || !isMember(node) || isDown(node)) return OPEN;
  return wait(...snapshot.budgets.flatMap((budget) => holdOf(budget, node, context)));
};

function holdOf(budget: BudgetFacts, node: FleetNodeFacts, context: GateContext): Hold[] {
  const value = budgetGroupOf(budget, node);
  const group = value === null ? undefined : budget.groups.get(value);
  if (value === null || group === undefined) return [];
  const { count, how } = budgetLimit(budget.maxUnavailable, group.members);
  const starting = startingByGroup(budget, context, node.nodeId).get(value) ?? [];
  const itself = isUnavailable(node) ? 0 : 1;
  if (group.unavailable + starting.length + itself <= count) return [];
  const who = [...group.names, ...starting.slice(0, MOST_NAMES + 1)].filter((name) => name !== node.name);
  return [
    {
      reason: reason('disruption_budget_reached', {
        budget: budget.name,
        where: budget.per === null ? '' : ` (${budget.per} ${value})`,
        limit: count,
        members: group.members,
        how,
        down: group.unavailable + starting.length,
        who: named(who, group.unavailable + starting.length - (1 - itself)),
      }),
      until: context.now + ASK_AGAIN_MS,
      rule: { name: `disruption_budget/${budget.name}`, persons: 1 },
      part: value,
    },
  ];
}

/** By group: the names of nodes that are about to start and don't count yet. */
const startingByGroup = startingTally(
  () => new Map<string, string[]>(),
  (groups, node, budget: BudgetFacts) => {
    const value = isUnavailable(node) ? null : budgetGroupOf(budget, node);
    if (value === null) return;
    const names = groups.get(value) ?? [];
    names.push(node.name);
    groups.set(value, names);
  },
);

/** The first few names, and how many more there are. */
function named(names: readonly string[], count: number): string {
  const shown = names.slice(0, MOST_NAMES);
  const more = count - shown.length;
  return more > 0 ? `${shown.join(', ')} and ${more} more` : shown.join(', ');
}
