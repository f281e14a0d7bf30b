import type { AcceptedDraft } from '../rollouts/create/insert-rollout.ts';

/**
 * One entry of `rollout_groups.component_order`: the component as resolved from the manifest and templates when the
 * group was created. Its rollout is later built from this entry alone.
 */
export interface StoredComponent {
  readonly component_index: number;
  readonly binary_name: string;
  readonly draft: AcceptedDraft;
}

/** Reads the column. */
export function storedComponents(column: unknown): readonly StoredComponent[] {
  return column as readonly StoredComponent[];
}
