import { sql, type Updateable } from 'kysely';
import { type Db, json } from '../db/database.ts';
import type { NodeConfigStateTable } from '../db/generated/tables.ts';

interface ComponentKey {
  readonly node_id: string;
  readonly binary_name: string;
}

type Version = Updateable<NodeConfigStateTable>;

/** What a rollout installed on a node. */
export interface RolledOutVersion extends ComponentKey {
  readonly binary_version: string;
  readonly binary_url: string | null;
  readonly binary_checksum: string;
  readonly artifact_member: string | null;
  readonly artifact_contents: string | null;
  readonly installed_checksum: string | null;
  readonly config_hashes: Readonly<Record<string, string>>;
  /** Paths whose checksums are dropped, because they have the operator's own content again. */
  readonly unmanagedConfigs: readonly string[];
}

/** Records the versions that a rollout installed. Checksums of config files that it did not write are kept. */
export async function writeRolledOutVersions(tx: Db, versions: readonly RolledOutVersion[]): Promise<void> {
  const unmanaged = json(Object.fromEntries(versions.map((one) => [one.node_id, one.unmanagedConfigs])));
  const rows = versions
    .toSorted((one, other) => (one.node_id < other.node_id ? -1 : 1))
    .map(({ unmanagedConfigs: _, config_hashes, ...version }) => ({
      ...version,
      rolled_out_checksum: version.installed_checksum,
      config_hashes: json(config_hashes),
      version_source: 'rollout' as const,
      updated_at: new Date(),
    }));
  const replaced = Object.keys(rows[0] ?? {}).map((column) => [column, sql.ref(`excluded.${column}`)]);
  await tx
    .insertInto('node_config_state')
    .values(rows)
    .onConflict((conflict) =>
      conflict.columns(['node_id', 'binary_name']).doUpdateSet({
        ...Object.fromEntries(replaced.filter(([column]) => column !== 'node_id' && column !== 'binary_name')),
        config_hashes: sql`(node_config_state.config_hashes
          - array(select jsonb_array_elements_text(${unmanaged} -> excluded.node_id::text))) || excluded.config_hashes`,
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
