import { isHalted } from '../../health/chain-height.ts';
import { type BudgetFacts, budgetGroupOf, budgetLimit } from '../../policy/disruption-budget-facts.ts';
import { hasRoom, type QuorumFacts, shareText, type Voter } from '../../policy/quorum-facts.ts';
import type { OverridableRule } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isDown, isMember, isUnavailable } from '../snapshot/availability.ts';
import type { FleetNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { type GateContext, type Hold, OPEN, type StartGate, startingTally, wait } from './start-gate.ts';

/** Nodes of other rollouts recover without waking this one, so it polls. */
const ASK_AGAIN_MS = 10_000;
/** The most nodes that a message names. */
const MOST_NAMES = 5;

/**
 * No node starts if its chain's offline voting power would reach the limit, including retries and rollbacks. Stopping a
 * node that is already down, has no power or has halted with its chain costs nothing. Passing only leads to an offer:
 * the gate is evaluated again when the attempt starts, under the chain's lock.
 */
export const quorumGuard: StartGate = ({ row }, context) => {
  const { fleet, quorum } = context.snapshot;
  const node = fleet.get(row.nodeId);
  if (quorum === null || quorum.onlyWarns || !node || !isMember(node) || isDown(node)) return OPEN;
  const voter = voterOf(node, quorum);
  if (voter.power === 0n || voter.isHalted) return OPEN;
  const why = whyNot(node, voter, quorum, context);
  const rule = { name: `quorum/${quorum.chain}`, persons: 1 } as const;
  return why === null ? OPEN : wait({ reason: why, until: context.now + ASK_AGAIN_MS, rule });
};

/** Its power is null only if it must be known and is not. */
function voterOf(node: FleetNodeFacts, { voters, nodeTypes }: QuorumFacts): Voter {
  const voter = voters.get(node.nodeId) ?? { key: node.nodeId, power: null, isCounted: false, isHalted: false };
  return voter.power === null && !nodeTypes.includes(node.nodeType) ? { ...voter, power: 0n } : voter;
}

function whyNot(node: FleetNodeFacts, voter: Voter, quorum: QuorumFacts, context: GateContext): Reason | null {
  const { key, power, isCounted } = voter;
  const starting = startingNow(quorum, context, node.nodeId);
  const unsure = [
    ...quorum.unknown,
    ...starting.unknown,
    ...(power === null && !quorum.unknown.includes(node.name) ? [node.name] : []),
  ];
  const { chain, total, limit } = quorum;
  if (power === null || total === null || unsure.length > 0) {
    const who = unsure.length === 0 ? 'the chain' : named(unsure);
    return reason('voting_power_unknown', { node: node.name, chain, who });
  }
  const added = starting.power + (isCounted || starting.keys.has(key) ? 0n : power);
  const isAlone = starting.names.length === 0 && quorum.inFlight.every((name) => name === node.name);
  if (hasRoom(quorum, { power, added, isAlone })) return null;
  const after = quorum.down + quorum.others + added;
  const others = quorum.others > 0n ? [`other validators with ${shareText(quorum.others, total)}`] : [];
  const who = [...new Set([...others, ...quorum.names, ...starting.names])];
  return reason('quorum_at_risk', {
    node: node.name,
    chain,
    share: shareText(after, total),
    limit: `${limit.numerator}/${limit.denominator}`,
    who: named(who.filter((name) => name !== node.name)) || 'no other node',
  });
}

/** Of the nodes that are about to start: the power that they take offline, whose it is, and whose power is unknown. */
const startingNow = startingTally(
  () => ({ power: 0n, keys: new Set<string>(), names: [] as string[], unknown: [] as string[] }),
  (starting, node, quorum: QuorumFacts) => {
    const { key, power, isCounted } = voterOf(node, quorum);
    if (power === null) starting.unknown.push(node.name);
    if (power === null || power === 0n) return;
    if (!isCounted && !starting.keys.has(key)) starting.power += power;
    starting.keys.add(key);
    starting.names.push(node.name);
  },
);

const RULE: OverridableRule = { name: 'out-of-rotation', persons: 1 };

/**
 * A node that has traffic is not drained while another of its type has yet to return from its own drain. That holds in
 * a rollback too. A node without traffic passes, so that one which never returns can be repaired.
 */
export const outOfRotation: StartGate = ({ row }, { snapshot, now }) => {
  const missing = snapshot.awaitedInRotation?.get(row.nodeId);
  if (missing === undefined) return OPEN;
  // Heartbeats do not wake the rollout, so it polls, less often as the wait gets long.
  const until = now + Math.min(60_000, Math.max(2_000, Math.round((now - missing.since) / 20)));
  return wait({ reason: reason('out_of_rotation', { node: missing.nodeId, why: missing.why }), until, rule: RULE });
};

/** Caps the nodes in flight, offered ones included, whatever the batch; a rollback obeys it too. */
export const maxInFlight: StartGate = (_candidate, { snapshot, underway }) => {
  const limit = snapshot.rollout.maxInFlight;
  if (limit === null || underway < limit) return OPEN;
  return wait({ reason: reason('max_in_flight_reached', { count: underway, limit }) });
};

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
  const { starting, all } = startingByGroup(budget, context, node.nodeId).get(value) ?? { starting: [], all: 0 };
  // A budget that nobody asked for must not keep a fix from a halted chain, or from members that are all unhealthy.
  const isRepair = isUnavailable(node) && group.down + all < count;
  if (budget.isBuiltIn && (isRepair || isHalted(context.snapshot.chain, context.now))) return [];
  const itself = isUnavailable(node) ? 0 : 1;
  const unreached = (budget.unreached ?? [])
    .filter(({ nodeId, name }) => nodeId !== node.nodeId && !starting.includes(name))
    .map(({ name, validator }) => `${name} until ${validator} is restarted or dials it again`);
  const down = group.unavailable + unreached.length + starting.length;
  if (down + itself <= count) return [];
  const who = [...unreached, ...group.names, ...starting.slice(0, MOST_NAMES + 1)].filter((name) => name !== node.name);
  return [
    {
      reason: reason('disruption_budget_reached', {
        budget: budget.name,
        where: budget.per === null ? '' : value === '' ? ` (no ${budget.per})` : ` (${budget.per} ${value})`,
        limit: count,
        members: group.members,
        how,
        down,
        who: named(who, down - (1 - itself)),
      }),
      until: context.now + ASK_AGAIN_MS,
      rule: { name: `disruption_budget/${budget.name}`, persons: 1 },
      part: value,
    },
  ];
}

/** By group: how many nodes are about to start, and the names of those that don't count yet. */
const startingByGroup = startingTally(
  () => new Map<string, { starting: string[]; all: number }>(),
  (groups, node, budget: BudgetFacts) => {
    const value = budgetGroupOf(budget, node);
    if (value === null) return;
    const group = groups.get(value) ?? { starting: [], all: 0 };
    if (!isUnavailable(node)) group.starting.push(node.name);
    if (!isDown(node)) group.all += 1;
    groups.set(value, group);
  },
);

/** The first few names, and how many more there are. */
function named(names: readonly string[], count = names.length): string {
  const shown = names.slice(0, MOST_NAMES);
  const more = count - shown.length;
  return more > 0 ? `${shown.join(', ')} and ${more} more` : shown.join(', ');
}
