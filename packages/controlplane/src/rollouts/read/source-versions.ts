import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { sourceRefusal } from '@hoodcloud/domain/release/find/upgrade-path';
import type { Db } from '../../db/database.ts';
import { releaseSpecOf } from '../release/release-spec.ts';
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
  const rules = releaseSpecOf(rollout).source_rules ?? [];
  return rows
    .flatMap(({ version }) => version ?? [])
    .filter((version) => rules.every((rule) => sourceRefusal(version, rule) === null))
    .sort((a, b) => compareVersions(a, b) ?? a.localeCompare(b));
}
