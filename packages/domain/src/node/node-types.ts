/** As a `node_type`: not one type, but those in `node_types`, or without that list every type. */
export const ANY_NODE_TYPE = '*';
export const SENTRY = 'sentry';
export const VALIDATOR = 'validator';

/** The node types that a rollout or manifest is for; null for every type. */
export type NodeTypes = readonly string[] | null;

/** The two fields in which requests, manifests, rows and views name their node types. */
export interface NamedNodeTypes {
  readonly node_type?: string | undefined;
  readonly node_types?: readonly string[] | null | undefined;
}

export function nodeTypesOf({ node_type, node_types }: NamedNodeTypes): NodeTypes {
  return node_types ?? (node_type === undefined || node_type === ANY_NODE_TYPE ? null : [node_type]);
}

/** The inverse of `nodeTypesOf`. A single type is named by `node_type` alone, as it always was. */
export function nodeTypeFields(types: NodeTypes): { node_type: string; node_types?: string[] } {
  const [first, ...others] = new Set(types);
  if (first === undefined) return { node_type: ANY_NODE_TYPE };
  return others.length === 0 ? { node_type: first } : { node_type: ANY_NODE_TYPE, node_types: [first, ...others] };
}

export function hasNodeType(types: NodeTypes, nodeType: string): boolean {
  return types?.includes(nodeType) ?? true;
}

/**
 * The types in the order in which an ordinary release reaches them. That is the order of `listed`, or else the least
 * valuable first, so that a bad release is found before it reaches the sentries and the validators behind them.
 */
export function inUpgradeOrder(types: Iterable<string>, listed: NodeTypes = null): string[] {
  const order = listed ?? [SENTRY, VALIDATOR];
  return [...new Set(types)].sort().sort((one, other) => order.indexOf(one) - order.indexOf(other));
}

/** For example `validator`, `rpc, sentry` or `all node types`. */
export function nodeTypesText(named: NamedNodeTypes): string {
  return nodeTypesOf(named)?.join(', ') ?? 'all node types';
}

/** For example `validator nodes` or `all nodes`. */
export function nodesText(named: NamedNodeTypes): string {
  return `${
    nodeTypesOf(named)
      ?.filter((type) => type !== ANY_NODE_TYPE)
      .join(', ') || 'all'
  } nodes`;
}
