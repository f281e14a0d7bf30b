import { medianOf } from '../health/agreement.ts';

/** A node that has failed is asked last for this long. */
const AVOID_MS = 60 * 60_000;
const MAX_AVOIDED = 200;
/** Heartbeats are seconds old, so heights this close count as equal. */
const NEAR_HEAD_BLOCKS = 30;

/** A connected node whose agent can read governance. */
export interface CandidateNode {
  readonly name: string;
  readonly height: number | null;
  readonly isSyncing: boolean;
  readonly isValidator: boolean;
}

/** When nodes last failed to answer, most recent first. */
export type NodeFailures = readonly (readonly [node: string, at: number])[];

/** The best node to ask. Validators come after their equals, because a query delays consensus on the node. */
export function nodeToAsk<Node extends CandidateNode>(nodes: readonly Node[], failures: NodeFailures): Node | null {
  const failedAt = new Map(failures);
  const head = medianOf(nodes.map(({ height }) => height)) ?? 0;
  const ranks: readonly ((node: Node) => number)[] = [
    ({ name }) => failedAt.get(name) ?? 0,
    ({ isSyncing, height }) => Number(isSyncing || head - (height ?? 0) > NEAR_HEAD_BLOCKS),
    ({ isValidator }) => Number(isValidator),
  ];
  const compare = (a: Node, b: Node): number => ranks.map((rank) => rank(a) - rank(b)).find(Boolean) ?? 0;
  return nodes.reduce<Node | null>((best, node) => (best === null || compare(node, best) < 0 ? node : best), null);
}

/** The failures to remember after a poll. */
export function failuresAfter(
  before: NodeFailures,
  asked: readonly string[],
  failed: readonly string[],
  now: number,
): NodeFailures {
  const kept = before.filter(([node, at]) => !asked.includes(node) && now - at < AVOID_MS);
  return [...failed.map((node) => [node, now] as const), ...kept].slice(0, MAX_AVOIDED);
}
