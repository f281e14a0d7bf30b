import { VALIDATOR } from '../node/node-types.ts';
import { covers, type PolicyScope, type ScopedNode } from './policy-scope.ts';

/** An active disruption budget, counted over the whole fleet at the time of the decision. */
export interface BudgetFacts {
  readonly name: string;
  readonly isBuiltIn?: boolean;
  readonly scope: PolicyScope;
  /** The label whose every value has a budget of its own; null: one budget for the whole scope. */
  readonly per: string | null;
  /** A count, or a percentage of the members such as `25%`. */
  readonly maxUnavailable: number | string;
  /** Keyed by the value of `per`, or by '' without `per` and for nodes that lack the label. Empty groups are omitted. */
  readonly groups: ReadonlyMap<string, BudgetGroup>;
  /** Only in the built-in budget of sentries. They count as unavailable too, and are not counted in `groups`. */
  readonly unreached?: readonly UnreachedSentry[];
}

/** A sentry that is well, and that a validator no longer has as a peer. */
export interface UnreachedSentry {
  readonly nodeId: string;
  readonly name: string;
  readonly validator: string;
}

/** The nodes that share a budget. */
export interface BudgetGroup {
  readonly members: number;
  /** Members that count already, this rollout's nodes in flight included (`isUnavailable`). */
  readonly unavailable: number;
  /** Those of them that serve nothing (`isDown`). */
  readonly down: number;
  /** Some names of unavailable members, for messages. */
  readonly names: readonly string[];
}

/** How many members may be unavailable at once. */
export interface BudgetLimit {
  readonly count: number;
  /** How the count was derived, as a message fragment; empty when it was given as a count. */
  readonly how: string;
}

/** A percentage rounds down, but never below 1, since a limit of 0 would silently block every rollout. */
export function budgetLimit(maxUnavailable: number | string, members: number): BudgetLimit {
  if (typeof maxUnavailable === 'number') return { count: maxUnavailable, how: '' };
  const share = Math.floor((members * Number.parseInt(maxUnavailable, 10)) / 100);
  if (share >= 1) return { count: share, how: ` (${maxUnavailable}, rounded down)` };
  return { count: 1, how: ` (${maxUnavailable} is less than one node, so the minimum of 1 applies)` };
}

/** The budget's group that the node belongs to; null when the budget does not apply to it. */
export function budgetGroupOf({ scope, per }: Pick<BudgetFacts, 'scope' | 'per'>, node: ScopedNode): string | null {
  if (!covers(scope, node) && !(node.signs && covers(scope, { ...node, nodeType: VALIDATOR }))) return null;
  return per === null ? '' : (node.labels[per] ?? '');
}
