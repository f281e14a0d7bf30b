import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import type { Db } from '../../db/database.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { selectTargets } from '../targets/target-groups.ts';

/** The versions that a rollout's nodes ran before it, oldest first. Until it has nodes, those that its targets run. */
export async function loadSourceVersions(db: Db, rollout: RolloutRow): Promise<string[]> {
  const rows =
    rollout.targets_resolved_at === null
      ? await db
          .selectFrom('node_config_state')
          .select('binary_version as version')
          .distinct()
          .where('node_id', 'in', selectTargets(db, rollout).select('n.id'))
          .where('binary_name', '=', rollout.binary_name)
          .where('binary_version', '<>', rollout.target_version)
          .execute()
      : await db
          .selectFrom('rollout_nodes')
          .select('previous_version as version')
          .distinct()
          .where('rollout_id', '=', rollout.id)
          .where('status', '<>', 'skipped')
          .execute();
  return rows.flatMap(({ version }) => version ?? []).sort((a, b) => compareVersions(a, b) ?? a.localeCompare(b));
}
