import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { ArtifactKind } from '@hoodcloud/domain/release/artifact-kind';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import {
  foreignArtifacts,
  originRefusal,
  type StartApproval,
  type TrustFacts,
  type TrustRules,
} from '@hoodcloud/domain/release/trust-rules';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { downloadsOf, type NamedArtifacts, targetArtifacts } from './target-artifacts.ts';

/** The fields of a rollout row or draft that trust rules need. */
export interface TrustedRelease extends NamedArtifacts {
  readonly artifact_kind: ArtifactKind;
  readonly released_at: Date | null;
  /** null: without a manifest. */
  readonly upgrade_id: string | null;
  readonly manifest_key: string | null;
}

/**
 * Loads the facts that trust rules evaluate, including when the release was first seen.
 * @param approval the second person's approval
 */
export async function loadTrust(
  db: Db,
  rules: TrustRules,
  release: TrustedRelease,
  approval: StartApproval | null = null,
): Promise<TrustFacts> {
  const artifacts = downloadsOf(targetArtifacts(release));
  return {
    rules,
    artifactKind: release.artifact_kind,
    artifacts: artifacts.map(({ url, signature }) => ({ url, signed: signature !== null })),
    releasedAt: release.released_at?.getTime() ?? null,
    firstSeenAt: await firstSeen(db, checksumsOf(release)),
    manifest: release.upgrade_id === null ? null : { key: release.manifest_key },
    approval,
  };
}

/** When the newest of the artifacts was first seen; null when one of them never was. */
async function firstSeen(db: Db, checksums: readonly string[]): Promise<number | null> {
  const rows = await db
    .selectFrom('seen_artifacts')
    .select('first_seen_at')
    .where('checksum', '=', sql<string>`any(${[...checksums]}::text[])`)
    .execute();
  if (rows.length === 0 || rows.length < checksums.length) return null;
  return Math.max(...rows.map(({ first_seen_at }) => first_seen_at.getTime()));
}

/** Records when these artifacts were first requested; later calls keep the first time. */
export async function noteSeen(tx: Db, named: NamedArtifacts): Promise<void> {
  const rows = checksumsOf(named).map((checksum) => ({ checksum }));
  if (rows.length === 0) return;
  await tx
    .insertInto('seen_artifacts')
    .values(rows)
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}

/** Sorted, so that concurrent inserts of the same checksums cannot deadlock. */
export function checksumsOf(named: NamedArtifacts): string[] {
  const all = downloadsOf(targetArtifacts(named)).map(({ checksum }) => bareSha256(checksum));
  return [...new Set(all)].filter((checksum) => checksum !== '').sort();
}

/** Rejects artifacts from origins that the chain does not allow. The minimum release age only delays the start. */
export function originProblems(rules: TrustRules, artifactKind: ArtifactKind, named: NamedArtifacts): FieldError[] {
  const artifacts = downloadsOf(targetArtifacts(named)).map(({ field, url, signature }) => ({
    field: field === null ? 'target_binary_url' : `${field}.url`,
    url,
    signed: signature !== null,
  }));
  const given = artifacts.filter(({ url }) => url !== '');
  return foreignArtifacts({ rules, artifactKind }, given).map(({ field, url }) => ({
    field,
    code: 'origin_not_allowed',
    message: originRefusal(rules, url),
  }));
}
