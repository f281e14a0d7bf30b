import type { Purpose } from '../../guards/guard-table.ts';
import type { OverridableRule } from '../../policy/rule-override.ts';
import type { Reason } from '../../reasons/reasons.ts';
import { isMember } from '../snapshot/availability.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import type { FleetNodeFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';

/** Why a node is about to start: its first attempt (also after a skip), a retry after a failure, or a rollback. */
export type StartPurpose = Extract<Purpose, 'upgrade' | 'retry' | 'rollback'>;

/** Why the row's requested attempt is about to start. */
export function purposeOf({ attemptDirection, status }: RolloutNodeFacts): StartPurpose {
  if (attemptDirection === 'rollback') return 'rollback';
  return status === 'pending' || status === 'skipped' ? 'upgrade' : 'retry';
}

/** A row that would start now if every gate lets it. */
export interface StartCandidate {
  readonly row: RolloutNodeFacts;
  readonly purpose: StartPurpose;
}

/** One thing that keeps a node from starting now. */
export interface Hold {
  readonly reason: Reason;
  /** When to evaluate again, in epoch milliseconds; omitted when something else wakes the rollout. */
  readonly until?: number;
  /** The rule that an operator may override for this rollout; omitted when it cannot be overridden. */
  readonly rule?: OverridableRule;
  /** The part of the rule, such as one zone of a per-zone budget. Each part is reported separately. */
  readonly part?: string;
}

/**
 * `open`: this gate allows the start. `wait`: this node must wait. `stop`: no node may start, and the rollout pauses
 * with the reason once nothing is in flight.
 */
export type GateVerdict =
  | { readonly kind: 'open' }
  | { readonly kind: 'wait'; readonly holds: readonly Hold[] }
  | { readonly kind: 'stop'; readonly reason: Reason };

export const OPEN: GateVerdict = { kind: 'open' };

/** The verdict of a gate that holds a node back; open when nothing does. */
export function wait(...holds: readonly Hold[]): GateVerdict {
  return holds.length === 0 ? OPEN : { kind: 'wait', holds };
}

/** A gate's input: the decision context, and what is or is about to be in flight. */
export interface GateContext extends DecisionContext {
  /** How many nodes of the rollout are in progress, including those that this decision starts. */
  readonly underway: number;
  /** Ids of the nodes that this decision has already selected. The list is only ever appended to. */
  readonly chosen: readonly string[];
}

/** A precondition for starting a node. Pure, and evaluated for each candidate in the order of the map. */
export type StartGate = (candidate: StartCandidate, context: GateContext) => GateVerdict;

/**
 * Memoizes a result per key and time, because thousands of nodes evaluate the same window or freezes. Keys are parts of
 * a snapshot, so the results are released with it.
 */
export function oncePerDecision<Key extends object, Answer>(
  work: (key: Key, now: number) => Answer,
): (key: Key, now: number) => Answer {
  const known = new WeakMap<Key, { readonly now: number; readonly answer: Answer }>();
  return (key, now) => {
    const before = known.get(key);
    if (before?.now === now) return before.answer;
    const answer = work(key, now);
    known.set(key, { now, answer });
    return answer;
  };
}

interface Counted<Tally> extends Pick<GateContext, 'offered' | 'chosen' | 'snapshot'> {
  readonly tally: Tally;
  readonly ids: Set<string>;
  /** How many of `chosen` are in the tally. */
  upTo: number;
}

/**
 * Sums up, for one limit, the members that are about to start: those offered or chosen, except the candidate. A
 * selection only appends to `chosen`, so each node is added once and 10,000 candidates take linear time. Limits are
 * parts of a snapshot, so the tallies are released with it.
 */
export function startingTally<Limit extends object, Tally>(
  empty: () => Tally,
  add: (tally: Tally, node: FleetNodeFacts, limit: Limit) => void,
): (limit: Limit, context: GateContext, candidate: string) => Tally {
  const known = new WeakMap<Limit, Counted<Tally>>();
  return (limit, { offered, chosen, snapshot }, candidate) => {
    const addAll = (tally: Tally, ids: readonly string[]): Tally => {
      for (const id of ids) {
        const node = snapshot.fleet.get(id);
        if (node && isMember(node)) add(tally, node, limit);
      }
      return tally;
    };
    let counted = known.get(limit);
    if (counted?.chosen !== chosen || counted.offered !== offered || counted.snapshot !== snapshot) {
      const ids = offered.map(({ nodeId }) => nodeId);
      counted = { offered, chosen, snapshot, tally: addAll(empty(), ids), ids: new Set(ids), upTo: 0 };
      known.set(limit, counted);
    }
    const newly = chosen.slice(counted.upTo);
    addAll(counted.tally, newly);
    for (const id of newly) counted.ids.add(id);
    counted.upTo = chosen.length;
    if (!counted.ids.has(candidate)) return counted.tally;
    const others = [...counted.ids].filter((id) => id !== candidate);
    return addAll(empty(), others);
  };
}
