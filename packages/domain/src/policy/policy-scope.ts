/** The nodes that a policy applies to. An omitted field matches all nodes, so an empty scope is the whole fleet. */
export interface PolicyScope {
  /** Chains, by `chain_profile_id`. */
  readonly chains?: readonly string[] | undefined;
  readonly node_types?: readonly string[] | undefined;
  /** Every label must have this value, or one of these. */
  readonly labels?: Readonly<Record<string, string | readonly string[]>> | undefined;
}

/** The node fields that a scope matches on. */
export interface ScopedNode {
  readonly chainProfileId: string;
  readonly nodeType: string;
  /** Its key is an active validator's, so batches and budgets count it as a validator, whatever type it joined with. */
  readonly signs?: boolean | undefined;
  readonly labels: Readonly<Record<string, string>>;
}

/** Whether a policy applies to a node. */
export function covers(scope: PolicyScope, node: ScopedNode): boolean {
  if (scope.chains !== undefined && !scope.chains.includes(node.chainProfileId)) return false;
  if (scope.node_types !== undefined && !scope.node_types.includes(node.nodeType)) return false;
  return Object.entries(scope.labels ?? {}).every(([label, wanted]) => {
    const value = node.labels[label];
    return value !== undefined && (typeof wanted === 'string' ? value === wanted : wanted.includes(value));
  });
}
