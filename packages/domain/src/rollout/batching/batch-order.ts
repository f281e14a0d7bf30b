import type { PolicyScope } from '../../policy/policy-scope.ts';

/** A batch that the request defines: which nodes, and at most how many. */
export interface NamedBatch {
  readonly selector: PolicyScope;
  /** The maximum number of nodes. Without `count` or `percent`, the batch takes every matching node. */
  readonly count?: number | undefined;
  /** A percentage of the matching nodes, rounded up so that the batch is never empty. */
  readonly percent?: number | undefined;
}

/** Batches that grow: `start` nodes, then `factor` times as many each time, up to `max`. */
export interface Ramp {
  readonly start: number;
  readonly factor: number;
  /** Omitted: no upper limit. */
  readonly max?: number | undefined;
}

/** Node ordering beyond the specification's batch sizes. It is stored with the request's field names. */
export interface BatchOrder {
  /** Explicit canaries, instead of a random selection. */
  readonly canary_node_ids?: readonly string[] | undefined;
  /** The nodes that canaries are selected from. */
  readonly canary_selector?: PolicyScope | undefined;
  /** Batches in order. Nodes that match none of them come last. */
  readonly batches?: readonly NamedBatch[] | undefined;
  /** Batch sizes for the nodes that no batch selects. Replaces `batch_size`. */
  readonly ramp?: Ramp | undefined;
}

/** The most nodes that a batch takes out of `fitting` matching nodes. */
export function namedBatchSize({ count, percent }: NamedBatch, fitting: number): number {
  if (count !== undefined) return count;
  return percent === undefined ? fitting : Math.max(1, Math.ceil((fitting * percent) / 100 - 1e-9));
}

/** Size of the batch at `position` of a ramp, from 0; the same on every machine. */
export function rampSize({ start, factor, max }: Ramp, position: number): number {
  let size = start;
  for (let step = 0; step < position; step += 1) {
    size *= factor;
    if (max !== undefined && size >= max) return max;
    if (size >= Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
  }
  return Math.min(Math.ceil(size - 1e-9), max ?? Number.MAX_SAFE_INTEGER);
}

/** A batch's nodes in a few words, e.g. `zone=eu, 50 %`. */
export function namedBatchText({ selector, count, percent }: NamedBatch): string {
  const size = count === undefined ? (percent === undefined ? [] : [`${percent} %`]) : [`at most ${count}`];
  return [selectorText(selector), ...size].join(', ');
}

/** A selector in a few words, e.g. `zone=eu|us tier=1`; `every node` for an empty selector. */
export function selectorText({ chains, node_types, labels }: PolicyScope): string {
  const words = [
    ...(chains === undefined ? [] : [`chain=${chains.join('|')}`]),
    ...(node_types === undefined ? [] : [`type=${node_types.join('|')}`]),
    ...Object.entries(labels ?? {}).map(
      ([name, value]) => `${name}=${typeof value === 'string' ? value : value.join('|')}`,
    ),
  ];
  return words.length === 0 ? 'every node' : words.join(' ');
}

/** A plan's `batches[].of` for the remaining nodes. API clients can compare it, so it keeps the wording of 0.1.0. */
export const UNNAMED_BATCH = 'what no batch names';
