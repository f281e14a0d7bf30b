import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { RolloutRow } from './rollout-row.ts';

/** The columns that record the version to roll back to. */
const PREVIOUS = [
  'previous_version',
  'previous_binary_url',
  'previous_checksum',
  'previous_artifact_member',
  'previous_artifact_contents',
  'previous_installed_checksum',
  'previous_config_hashes',
] as const;

/** The batch index of a node that was skipped at the start and so belongs to no batch. */
const NO_BATCH = -1;

/**
 * Inserts a pending row for each node, with its current version, in one statement. `batches` need not list every node.
 */
export async function insertRows(
  db: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
  batches: ReadonlyMap<string, number>,
  marks: { readonly late: boolean } = { late: false },
): Promise<void> {
  const indexes = nodeIds.map((nodeId) => batches.get(nodeId) ?? NO_BATCH);
  await db
    .insertInto('rollout_nodes')
    .columns(['rollout_id', 'node_id', 'batch_index', 'late', ...PREVIOUS])
    .expression(
      db
        .selectFrom(
          sql<{ node_id: string; batch_index: number }>`unnest(${[...nodeIds]}::uuid[], ${indexes}::int[])`.as<'t'>(
            sql`t(node_id, batch_index)`,
          ),
        )
        .leftJoin(selectPrevious(db, rollout.binary_name).as('p'), 'p.node_id', 't.node_id')
        .select([
          sql<string>`${rollout.id}::uuid`.as('rollout_id'),
          't.node_id',
          't.batch_index',
          sql<boolean>`${marks.late}::boolean`.as('late'),
          'p.previous_version',
          'p.previous_binary_url',
          'p.previous_checksum',
          'p.previous_artifact_member',
          'p.previous_artifact_contents',
          'p.previous_installed_checksum',
          sql`coalesce(p.previous_config_hashes, '{}')`.as('previous_config_hashes'),
        ]),
    )
    .onConflict((conflict) => conflict.columns(['rollout_id', 'node_id']).doNothing())
    .execute();
}

/**
 * Records the nodes' current versions, to roll back to (spec `rollout_nodes.previous_*`). A node that already has the
 * target keeps the version that was recorded before.
 */
export async function refreshPreviousVersions(
  db: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
  targetChecksum: string,
): Promise<void> {
  const of = (table: string) => sql.join(PREVIOUS.map((column) => sql.ref(`${table}.${column}`)));
  // A lookup for each row, which `offset 0` keeps from becoming a join. If the statistics do not know the rollout yet,
  // a join compares every row with every id, and that happens under the rollout's lock.
  const changed = sql`
    select ${of('p')} from ${selectPrevious(db, rollout.binary_name)} p
     where p.node_id = r.node_id and p.previous_checksum is distinct from ${targetChecksum}
       and (${of('r')}) is distinct from (${of('p')}) offset 0`;
  await sql`
    update rollout_nodes r set (${sql.join(PREVIOUS.map((column) => sql.ref(column)))}) = (${changed})
     where r.rollout_id = ${rollout.id} and r.node_id = any(${nodeIds}::uuid[]) and exists (${changed})`.execute(db);
}

/**
 * After a patch, a fork's rollback returns to the patched release, and that release is no sign of a swap. Only nodes that
 * report a release of that patch count, because a node that has swapped may report so before its result arrives.
 */
export async function followPatches(db: Db, rollout: RolloutRow): Promise<void> {
  const { rows } = await sql<{ node_id: string }>`
    select distinct own.node_id
      from rollouts r
      join rollout_nodes patch on patch.rollout_id = r.id and patch.attempt_count > 0
      join rollout_nodes own on own.rollout_id = ${rollout.id} and own.node_id = patch.node_id
      join node_components c on c.node_id = own.node_id and c.binary_name = r.binary_name
      left join node_config_state s on s.node_id = c.node_id and s.binary_name = c.binary_name
     where r.chain_profile_id = ${rollout.chain_profile_id} and r.binary_name = ${rollout.binary_name}
       and r.start_at_height is null and r.updated_at > ${rollout.created_at}
       and own.status = 'pending' and own.stage_state is distinct from 'activated'
       and c.installed_checksum in (patch.installed_checksum, patch.previous_installed_checksum)
       and (own.previous_installed_checksum, own.previous_version, own.previous_config_hashes)
           is distinct from (c.installed_checksum, s.binary_version, coalesce(s.config_hashes, '{}'))`.execute(db);
  const nodeIds = rows.map(({ node_id }) => node_id);
  if (nodeIds.length > 0) await refreshPreviousVersions(db, rollout, nodeIds, rollout.target_binary_checksum);
}

/** A row for each node that has the component, in the columns that a rollout keeps it in. */
function selectPrevious(db: Db, binaryName: string) {
  return db
    .selectFrom('node_components as c')
    .leftJoin('node_config_state as s', (join) =>
      join.onRef('s.node_id', '=', 'c.node_id').onRef('s.binary_name', '=', 'c.binary_name'),
    )
    .select([
      'c.node_id',
      's.binary_version as previous_version',
      's.binary_url as previous_binary_url',
      sql<string | null>`coalesce(s.binary_checksum, c.running_checksum, c.installed_checksum)`.as('previous_checksum'),
      's.artifact_member as previous_artifact_member',
      's.artifact_contents as previous_artifact_contents',
      'c.installed_checksum as previous_installed_checksum',
      sql<object>`coalesce(s.config_hashes, '{}')`.as('previous_config_hashes'),
    ])
    .where('c.binary_name', '=', binaryName);
}
