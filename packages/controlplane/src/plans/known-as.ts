import { needsNewBinary } from '@hoodcloud/domain/fork/wrong-release';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import { countHostEdits } from '../rollouts/release/release-spec.ts';
import type { WrittenArtifacts } from '../rollouts/release/target-artifacts.ts';

/** How many of the component's rollouts are searched. Each has a row for every node. */
const RECENT_ROLLOUTS = 20;

/**
 * The other versions as which the chain's nodes run, or ran, the files of a release. A node is shown with the version
 * that its rollout names, so the wrong file would otherwise pass for the new release.
 * @param nodeIds the nodes that the release would change
 */
export async function knownAs(
  db: Db,
  { request, upgrade, configChanges, scheme }: PreparedRollout['draft'],
  nodeIds: readonly string[],
): Promise<string[]> {
  const { binary_name: binary, target_version: target } = upgrade;
  if (target === null) return [];
  const others = Object.values((upgrade.artifacts ?? {}) as WrittenArtifacts).map(({ checksum }) => checksum);
  const checksums = [upgrade.target_binary_checksum, ...others];
  const { rows } = await sql<{ version: string | null; isKept: boolean | null; wasLeft: boolean | null }>`
    with running as (
      select s.node_id, s.binary_version as version from node_config_state s join nodes n on n.id = s.node_id
       where n.chain_profile_id = ${request.chain_profile_id} and s.binary_name = ${binary}
         and array[s.binary_checksum, s.installed_checksum]::text[] && ${checksums}::text[]
    ), recent as (
      select id from rollouts
       where chain_profile_id = ${request.chain_profile_id} and binary_name = ${binary} and started_at is not null
       order by created_at desc limit ${RECENT_ROLLOUTS}
    ), names as (
      select node_id, version from running
      union all
      select node_id, previous_version from rollout_nodes
       where rollout_id in (select id from recent)
         and array[previous_checksum, previous_installed_checksum]::text[] && ${checksums}::text[]
    )
    select names.version, bool_or(running.node_id is not null and target.id is not null) as "isKept",
           bool_or(running.node_id is null and target.id is not null) as "wasLeft"
      from names left join running using (node_id)
           left join unnest(${[...nodeIds]}::uuid[]) as target(id) on target.id = names.node_id
     group by 1 order by 1`.execute(db);
  // A release that changes configs may keep the running file, but not take a node back to one that it has left.
  const keepsFile = rows.some(({ isKept }) => isKept) && !rows.some(({ wasLeft }) => wasLeft);
  if (keepsFile && !needsNewBinary(upgrade.fork?.plan ?? null, configChanges.length + countHostEdits(upgrade) > 0))
    return [];
  const versions = rows.flatMap(({ version }) => version ?? []);
  // Names that cannot be compared, such as a tag and a version number, may mean one release.
  return versions.every((version) => compareVersions(version, target, scheme)) ? versions : [];
}
