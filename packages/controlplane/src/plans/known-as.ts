import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import { countHostEdits } from '../rollouts/release/release-spec.ts';
import type { WrittenArtifacts } from '../rollouts/release/target-artifacts.ts';

/**
 * The other versions as which the chain's nodes run, or ran, the files of a release. A node is shown with the version
 * that its rollout names, so the wrong file would otherwise pass for the new release.
 */
export async function knownAs(
  db: Db,
  chains: Pick<ChainFiles, 'versionScheme'>,
  { request, upgrade, configChanges }: PreparedRollout['draft'],
): Promise<string[]> {
  // A release that changes only configs keeps the running file.
  if (configChanges.length + countHostEdits(upgrade) > 0) return [];
  const { binary_name: binary, target_version: target } = upgrade;
  if (target === null) return [];
  const others = Object.values((upgrade.artifacts ?? {}) as WrittenArtifacts).map(({ checksum }) => checksum);
  const checksums = [upgrade.target_binary_checksum, ...others];
  const { rows } = await sql<{ version: string | null }>`
    select s.binary_version as version from node_config_state s join nodes n on n.id = s.node_id
     where n.chain_profile_id = ${request.chain_profile_id} and s.binary_name = ${binary}
       and s.binary_checksum = any(${checksums}::text[])
    union
    select rn.previous_version from rollout_nodes rn join rollouts r on r.id = rn.rollout_id
     where r.chain_profile_id = ${request.chain_profile_id} and r.binary_name = ${binary}
       and array[rn.previous_checksum, rn.previous_installed_checksum]::text[] && ${checksums}::text[]
     order by 1`.execute(db);
  const versions = rows.flatMap(({ version }) => version ?? []);
  const scheme = await chains.versionScheme(request.chain_profile_id, binary);
  // Names that cannot be compared, such as a tag and a version number, may mean one release.
  return versions.every((version) => compareVersions(version, target, scheme)) ? versions : [];
}
