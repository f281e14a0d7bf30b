import { type DownAs, isDownOnPurpose } from '../../node/down-as.ts';
import { inUpgradeOrder, type NodeTypes, SENTRY, VALIDATOR } from '../../node/node-types.ts';
import { covers, type PolicyScope, type ScopedNode } from '../../policy/policy-scope.ts';
import type { ReasonCode } from '../../reasons/reasons.ts';
import { DomainError } from '../../state/errors.ts';
import type { NodeState } from '../../state/node-state.ts';
import type { RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { RolloutFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { type BatchOrder, namedBatchSize, rampSize } from './batch-order.ts';
import { seededShuffle } from './seeded-random.ts';

export interface BatchedNode extends ScopedNode {
  readonly state: NodeState;
  /** Null or omitted while it runs. */
  readonly downAs?: DownAs | null | undefined;
}

export interface BatchPlanInput {
  readonly strategy: RolloutStrategyName;
  /** Nodes at a time, at least 1. Ignored for `all_at_once` and with a ramp. */
  readonly batchSize: number;
  /** Nodes in the canary batch, at least 1. Used only by `canary`, and ignored when the canaries are listed. */
  readonly canarySize: number;
  /** The rollout's id, so that the same rollout always selects the same canaries. */
  readonly seed: string;
  /** Ids of the eligible nodes, in any order, each once. */
  readonly nodes: readonly string[];
  /** Null or omitted: only the sizes apply. */
  readonly order?: BatchOrder | null;
  /** The node data that selectors match on; a missing node matches none. Required for selectors and for several types. */
  readonly facts?: ReadonlyMap<string, BatchedNode>;
  /** Omitted for a single type. */
  readonly nodeTypes?: NodeTypes;
}

/** Where a batch comes from: the canaries, the named batch at this position, or the remaining nodes. */
export type BatchSource =
  { readonly kind: 'canary' } | { readonly kind: 'named'; readonly position: number } | { readonly kind: 'rest' };

/** Nodes that are upgraded together. Never empty. */
export interface PlannedBatch {
  readonly source: BatchSource;
  readonly nodeIds: readonly string[];
}

export class InvalidBatchSizeError extends DomainError {
  constructor(field: string, value: number) {
    super('invalid_batch_size', `${field} is ${value}: it must be a whole number of at least 1`, { field, value });
  }
}

function requireSize(field: string, value: number): void {
  if (!Number.isInteger(value) || value < 1) throw new InvalidBatchSizeError(field, value);
}

/**
 * Batch index of every node, from 0 without gaps. It depends on the set of ids, the sizes, the order and the seed
 * alone, not on the order in which the nodes are given, so the plan that is shown is the plan that runs.
 * @throws InvalidBatchSizeError
 */
export function planBatches(input: BatchPlanInput): Map<string, number> {
  return new Map(plannedBatches(input).flatMap(({ nodeIds }, index) => nodeIds.map((nodeId) => [nodeId, index])));
}

/**
 * The batches in order: the canaries, the named batches, then the rest. If none of the listed canaries can be upgraded,
 * canaries are selected at random, since a canary rollout without canaries protects nothing. Several node types go one
 * after the other.
 * @throws InvalidBatchSizeError
 */
export function plannedBatches(input: BatchPlanInput): PlannedBatch[] {
  const { strategy, batchSize, canarySize, seed, order, nodes } = input;
  const { shuffled, hasCanaries, inOneBatch } = STRATEGIES[strategy];
  if (!inOneBatch && !order?.ramp) requireSize('batch_size', batchSize);
  if (hasCanaries) requireSize('canary_size', canarySize);
  const sorted = [...new Set(nodes)].sort();
  const byType = byNodeType(input, shuffled ? seededShuffle(sorted, seed) : sorted);
  const ofTypes = stoppedLast(input, degradedAfterSentries(input, byType));
  const left = new Set(ofTypes.flat());
  if (inOneBatch) return batched([{ source: { kind: 'rest' }, nodeIds: [...left] }]);
  const canaries = hasCanaries ? take(left, canariesOf(input, ofTypes)) : [];
  const named = (order?.batches ?? []).map((batch, position): PlannedBatch => {
    const fitting = selected(input, batch.selector, nodes).length;
    const nodeIds = selected(input, batch.selector, [...left]).slice(0, namedBatchSize(batch, fitting));
    return { source: { kind: 'named', position }, nodeIds: take(left, nodeIds) };
  });
  const rest = ofTypes.flatMap((ids) => {
    const remaining = ids.filter((id) => left.has(id));
    // A release that works on one type may still fail on the next, so each type begins with no more than the canaries.
    const first = hasCanaries && remaining.length === ids.length && ofTypes.length > 1 ? canarySize : Infinity;
    return cut(remaining, (position) =>
      Math.min(order?.ramp ? rampSize(order.ramp, position) : batchSize, position === 0 ? first : Infinity),
    );
  });
  return batched([{ source: { kind: 'canary' }, nodeIds: canaries }, ...named, ...rest]);
}

function batched(batches: readonly PlannedBatch[]): PlannedBatch[] {
  return batches.filter(({ nodeIds }) => nodeIds.length > 0);
}

/** A standby cannot test a release, and keeps the one that is known to work until the others have. */
function stoppedLast({ facts }: BatchPlanInput, ofTypes: readonly (readonly string[])[]): (readonly string[])[] {
  const isStopped = (id: string): boolean => isDownOnPurpose(facts?.get(id)?.downAs);
  const running = ofTypes.map((ids) => ids.filter((id) => !isStopped(id)));
  return [...running, ...ofTypes.map((ids) => ids.filter(isStopped))].filter((ids) => ids.length > 0);
}

/** A node that its sentries have cut off could not pass its check, and would keep a fixed release from them. */
function degradedAfterSentries({ facts }: BatchPlanInput, ofTypes: (readonly string[])[]): (readonly string[])[] {
  const at = ofTypes.findIndex((ids) => ids.every((id) => facts?.get(id)?.nodeType === SENTRY));
  const sentries = ofTypes[at];
  if (sentries === undefined) return ofTypes;
  const earlier = (isDegraded: boolean): string[][] =>
    ofTypes.slice(0, at).map((ids) => ids.filter((id) => (facts?.get(id)?.state === 'degraded') === isDegraded));
  return [...earlier(false), sentries, ...earlier(true), ...ofTypes.slice(at + 1)];
}

/** The nodes of each type, in the order of the types. A node that signs goes with the validators. */
function byNodeType({ nodeTypes, facts }: BatchPlanInput, ids: readonly string[]): (readonly string[])[] {
  if (nodeTypes === undefined) return [ids];
  const typeOf = (id: string): string => (facts?.get(id)?.signs ? VALIDATOR : (facts?.get(id)?.nodeType ?? ''));
  return inUpgradeOrder(ids.map(typeOf), nodeTypes && [...nodeTypes, VALIDATOR]).map((type) =>
    ids.filter((id) => typeOf(id) === type),
  );
}

/** A node that is down may stay down and prove nothing, so running ones are preferred, or added to those that are listed. */
function canariesOf(input: BatchPlanInput, ofTypes: readonly (readonly string[])[]): readonly string[] {
  const { order, canarySize } = input;
  const ordered = ofTypes.flat();
  const wanted = new Set(order?.canary_node_ids ?? []);
  const byId = ordered.filter((id) => wanted.has(id));
  const fitting = order?.canary_selector === undefined ? [] : selected(input, order.canary_selector, ordered);
  const runs = (id: string): boolean => !input.facts?.get(id)?.downAs;
  const pools = [fitting, ...ofTypes];
  const running = pools
    .find((ids) => ids.some(runs))
    ?.filter(runs)
    .slice(0, canarySize);
  if (byId.length > 0) return byId.some(runs) ? byId : [...byId, ...(running ?? [])];
  return running ?? pools.find((ids) => ids.length > 0)?.slice(0, canarySize) ?? [];
}

function selected({ facts }: BatchPlanInput, selector: PolicyScope, ids: readonly string[]): string[] {
  return ids.filter((id) => {
    const node = facts?.get(id);
    return node !== undefined && covers(selector, node);
  });
}

function take(left: Set<string>, ids: readonly string[]): readonly string[] {
  for (const id of ids) left.delete(id);
  return ids;
}

function cut(ids: readonly string[], sizeOf: (position: number) => number): PlannedBatch[] {
  const batches: PlannedBatch[] = [];
  for (let start = 0; start < ids.length;) {
    const size = sizeOf(batches.length);
    batches.push({ source: { kind: 'rest' }, nodeIds: ids.slice(start, start + size) });
    start += size;
  }
  return batches;
}

const AWAY: readonly ReasonCode[] = ['agent_offline', 'never_joined'];
/** The normal ways to finish. A rollout that failed, was canceled or is rolling back takes no more nodes. */
const ENDS: readonly ReasonCode[] = ['all_nodes_ended', 'no_eligible_targets'];

/** Whether a node that was skipped for this reason may become available later. */
export function mayComeLate(code: string | null | undefined): boolean {
  return AWAY.some((away) => away === code);
}

/**
 * Whether to look for late nodes now. A rollout does so just before it would finish, so that they come after all
 * others. A finished rollout is never reopened.
 */
export function acceptsLateNodes(
  { lateNodes, status, direction }: Pick<RolloutFacts, 'lateNodes' | 'status' | 'direction'>,
  decision: RolloutDecision,
): boolean {
  if (lateNodes !== 'include' || status !== 'running' || direction !== 'upgrade') return false;
  return decision.kind === 'finish' && ENDS.includes(decision.reason.code);
}

/** The current state of a node in the rollout's scope. */
export interface LateCandidate {
  readonly online: boolean;
  /** Null: it appeared after the nodes were selected. `late`: it was already picked up, which happens only once. */
  readonly row: (Pick<RolloutNodeFacts, 'status' | 'statusReason'> & { readonly late: boolean }) | null;
}

/** Whether the node is picked up now. Its eligibility is evaluated just before it starts, as for any node. */
export function isLate({ online, row }: LateCandidate): boolean {
  if (!online) return false;
  if (row === null) return true;
  return row.status === 'skipped' && !row.late && mayComeLate(row.statusReason);
}

/**
 * The batches of late nodes. They follow the last batch and use the rollout's batch size, without named batches or a
 * ramp. If there was no batch because every node was offline, all are planned as at the start, canaries first.
 * @param lastBatch null if the rollout had no batch
 */
export function lateBatches(plan: BatchPlanInput, lastBatch: number | null): Map<string, number> {
  if (lastBatch === null) return planBatches(plan);
  const strategy = plan.strategy === 'all_at_once' ? 'all_at_once' : 'rolling';
  const own = planBatches({ ...plan, strategy, order: null });
  return new Map([...own].map(([nodeId, index]) => [nodeId, lastBatch + 1 + index]));
}
