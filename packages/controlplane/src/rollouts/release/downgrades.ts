import type { DowngradeView } from '@hoodcloud/contracts/http/rollout-plan';
import { type DatedVersion, findDowngrade } from '@hoodcloud/domain/release/find/compare-versions';
import { versionKey } from '@hoodcloud/domain/release/find/version-scheme';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import type { ManifestReader } from '../../manifests/manifest-reader.ts';

interface Sources {
  readonly manifests: Pick<ManifestReader, 'list'>;
  readonly chains: Pick<ChainFiles, 'versionScheme'>;
}

interface Target {
  readonly chain_profile_id: string;
  readonly binary_name: string | null;
  readonly target_version: string | null;
}

/** The running versions that are newer than the target. Dates come from manifests, past rollouts and the calendar. */
export async function findDowngrades(
  db: Db,
  { manifests, chains }: Sources,
  { chain_profile_id: chain, binary_name: binary, target_version: target }: Target,
  running: readonly string[],
): Promise<DowngradeView[]> {
  if (target === null || running.length === 0) return [];
  const { rows } = await sql<{ version: string; at: number }>`
    select content->>'version' as version, (content->>'releasedAt')::float8 as at from upgrade_announcements
     where chain_profile_id = ${chain} and content->>'binary' = ${binary}
       and content->>'version' is not null and content->>'releasedAt' is not null
    union all
    select target_version, extract(epoch from released_at)::float8 * 1000 from rollouts
     where chain_profile_id = ${chain} and binary_name = ${binary} and released_at is not null
    order by at desc`.execute(db);
  const scheme = await chains.versionScheme(chain, binary);
  const keyOf = (version: string): string => versionKey(version, scheme);
  const dates = new Map(rows.map(({ version, at }) => [keyOf(version), at]));
  for (const { manifest } of await manifests.list(chain)) {
    if (manifest.binary_name !== binary || manifest.released_at === undefined) continue;
    dates.set(keyOf(manifest.target_version), Date.parse(manifest.released_at));
  }
  const dated = (version: string): DatedVersion => ({ version, releasedAt: dates.get(keyOf(version)) ?? null });
  return running.flatMap((version) => {
    const found = findDowngrade(dated(version), dated(target), scheme);
    return found ? [{ from_version: version, ...found }] : [];
  });
}
