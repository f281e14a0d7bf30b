import { hasNodeType, inUpgradeOrder } from '../node/node-types.ts';
import { type Reason, reason } from '../reasons/reasons.ts';
import { versionStep } from '../release/find/compare-versions.ts';
import type { AutomaticFacts, AutomaticPolicy, EarlierRollout, NodeTypeFacts } from './automatic-facts.ts';
import { nextRollout, type RolloutNodes } from './next-rollout.ts';
import { planHold, releaseHold } from './release-holds.ts';

export type AutomaticDecision<Policy> =
  | { readonly kind: 'start'; readonly policy: Policy; readonly nodes: RolloutNodes }
  | { readonly kind: 'hold'; readonly policy: Policy; readonly reason: Reason };

/** Whether a policy applies to a component of a chain. */
export function coversComponent({ spec }: AutomaticPolicy, chain: string, component: string): boolean {
  return spec.scope.chains.includes(chain) && (spec.components?.includes(component) ?? true);
}

/**
 * Whether an upcoming upgrade starts now, and on which types of node, or else why not. Policies add up: it starts as
 * soon as one of them allows it.
 * @returns null if no policy covers it
 */
export function decideAutomatic<Policy extends AutomaticPolicy>(
  policies: readonly Policy[],
  facts: AutomaticFacts,
  now: number,
): AutomaticDecision<Policy> | null {
  const decisions = policies
    .filter((policy) => coversComponent(policy, facts.chain, facts.component))
    .map((policy) => decideFor(policy, facts, now));
  return decisions.toSorted((one, other) => rank(one) - rank(other))[0] ?? null;
}

/** A policy that has nothing to say about the upgrade must not hide the reason of one that has. */
function rank(decision: AutomaticDecision<unknown>): number {
  if (decision.kind === 'start') return -2;
  return ['automatic_started', 'automatic_nothing_to_do', 'automatic_not_covered'].indexOf(decision.reason.code);
}

function decideFor<Policy extends AutomaticPolicy>(
  policy: Policy,
  facts: AutomaticFacts,
  now: number,
): AutomaticDecision<Policy> {
  const hold = (why: Reason): AutomaticDecision<Policy> => ({ kind: 'hold', policy, reason: why });
  const holdOf = ruleOf(policy, facts, now);
  if (typeof holdOf === 'string') return hold(reason('automatic_not_covered', { what: holdOf }));
  const stopped = stoppedRollout(facts);
  if (stopped) return hold(reason('automatic_has_rollout', { rollout: stopped.id, status: stopped.status }));
  const nodes = nextRollout(remainingTypes(policy, facts), facts.height !== null, facts.scheme);
  if (nodes === null) return hold(outcome(facts.rollouts.at(-1)));
  const why = holdOf(nodes);
  return why === null ? { kind: 'start', policy, nodes } : hold(why);
}

/** The rule for this kind of upgrade, or the name of the kind if the policy leaves it to people. */
function ruleOf(
  { spec: { releases, forks } }: AutomaticPolicy,
  facts: AutomaticFacts,
  now: number,
): string | ((nodes: NodeTypeFacts) => Reason | null) {
  const { plan, height, hasDeadline } = facts;
  if (plan !== null && height !== null) return forks ? (nodes) => planHold(facts, nodes) : 'forks';
  if (plan !== null || height !== null || hasDeadline) return 'upgrades with a halt height or a deadline';
  return releases ? (nodes) => releaseHold(releases, facts, nodes, now) : 'releases';
}

/** After a cancel, a failure or a rollback on one type of node, the rest of the upgrade is left to people. */
function stoppedRollout({ rollouts, nodeTypes, height }: AutomaticFacts): EarlierRollout | undefined {
  const latest = nodeTypes.flatMap(
    ({ nodeType }) => rollouts.findLast((rollout) => hasNodeType(rollout.nodeTypes, nodeType)) ?? [],
  );
  // At a fork, holding the other types back because of single nodes would halt them all.
  return latest.find(({ status, castsDoubt }) => castsDoubt && (height === null || status !== 'completed'));
}

function outcome(rollout: EarlierRollout | undefined): Reason {
  if (rollout === undefined) return reason('automatic_nothing_to_do');
  const { id, status, automatic } = rollout;
  return automatic
    ? reason('automatic_started', { rollout: id })
    : reason('automatic_has_rollout', { rollout: id, status });
}

/** The types that still need a rollout, in the order in which a release reaches them. */
function remainingTypes({ spec: { scope } }: AutomaticPolicy, facts: AutomaticFacts): NodeTypeFacts[] {
  const { height, version, rollouts } = facts;
  const isBehind = ({ bestHeight, versions }: NodeTypeFacts): boolean =>
    height === null ? versions.some((one) => versionStep(one, version, facts.scheme) !== 'same') : bestHeight <= height;
  const listed = scope.node_types ?? null;
  const remaining = facts.nodeTypes
    .filter((nodes) => hasNodeType(listed, nodes.nodeType) && isBehind(nodes))
    .filter(({ nodeType }) => !rollouts.some((rollout) => hasNodeType(rollout.nodeTypes, nodeType)));
  const order = inUpgradeOrder(
    remaining.map(({ nodeType }) => nodeType),
    listed,
  );
  return order.flatMap((type) => remaining.filter(({ nodeType }) => nodeType === type));
}
