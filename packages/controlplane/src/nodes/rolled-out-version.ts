import { sql, type Updateable } from 'kysely';
import type { Db } from '../db/database.ts';
import type { NodeConfigStateTable } from '../db/generated/tables.ts';
import { json } from '../db/json.ts';

interface ComponentKey {
  readonly node_id: string;
  readonly binary_name: string;
}

type Version = Updateable<NodeConfigStateTable>;

/**
 * Records the version that a rollout installed. Checksums of config files that it did not write are kept.
 * @param unmanagedConfigs paths whose checksums are dropped, because they have the operator's own content again
 */
export async function writeRolledOutVersion(
  tx: Db,
  component: ComponentKey,
  version: Version,
  configChecksums: Readonly<Record<string, string>>,
  unmanagedConfigs: readonly string[],
): Promise<void> {
  const state = { ...version, version_source: 'rollout' as const, updated_at: new Date() };
  await tx
    .insertInto('node_config_state')
    .values({ ...state, ...component, config_hashes: json(configChecksums) })
    .onConflict((conflict) =>
      conflict.columns(['node_id', 'binary_name']).doUpdateSet({
        ...state,
        config_hashes: sql`(node_config_state.config_hashes - ${unmanagedConfigs}::text[]) || ${JSON.stringify(configChecksums)}::jsonb`,
      }),
    )
    .execute();
}

/** Records the previous version again after an undo, if the undone artifact is the one on record. */
export async function restoreVersion(
  tx: Db,
  { node_id, binary_name }: ComponentKey,
  undoneChecksum: string | null,
  previous: Version,
): Promise<void> {
  await tx
    .updateTable('node_config_state')
    .set({ ...previous, updated_at: new Date() })
    .where('node_id', '=', node_id)
    .where('binary_name', '=', binary_name)
    .where('binary_checksum', '=', undoneChecksum)
    .execute();
}
