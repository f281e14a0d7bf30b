import type { Selectable } from 'kysely';
import type { Db } from '../db/database.ts';
import type { RolloutGroupsTable } from '../db/generated/tables.ts';
import type { AcceptedDraft } from '../rollouts/create/insert-rollout.ts';

export type GroupRow = Selectable<RolloutGroupsTable>;

/** Locks a group's row to serialize its evaluations and controls. */
export async function lockGroup(db: Db, groupId: string): Promise<GroupRow> {
  return db
    .selectFrom('rollout_groups')
    .selectAll()
    .where('id', '=', groupId)
    .forNoKeyUpdate()
    .executeTakeFirstOrThrow();
}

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
