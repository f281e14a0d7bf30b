import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { type ArtifactKind, artifactKindOf, isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import type { ArtifactSignature, TargetArtifact, TargetArtifacts } from '@hoodcloud/domain/release/target-artifact';
import { requiredKind } from '@hoodcloud/domain/rollout/validation/rollout-rule-input';
import { type AliasedRawBuilder, type Expression, sql } from 'kysely';
import { releaseSpecOf, type WithReleaseSpec } from './release-spec.ts';

/** How manifests, requests and the column `rollouts.artifacts` write artifacts by platform. */
export type WrittenArtifacts = NonNullable<UpgradeManifest['artifacts']>;

/** The artifact fields of a rollout row or draft. If `artifacts` is set, the other fields repeat its first entry. */
export interface NamedArtifacts extends WithReleaseSpec {
  readonly target_binary_url: string | null;
  readonly target_binary_checksum: string;
  readonly target_artifact_member: string | null;
  readonly target_artifact_signature: unknown;
  readonly artifacts: unknown;
}

/** What a rollout installs. */
export function targetArtifacts(named: NamedArtifacts): TargetArtifacts {
  const { layout, target_files: files } = releaseSpecOf(named);
  if (named.artifacts !== null) {
    const entries = Object.entries(named.artifacts as WrittenArtifacts);
    return {
      kind: 'by_platform',
      artifacts: Object.fromEntries(
        entries.map(([name, one]) => [name, { ...artifactOf(one), ...(layout && !isImageKey(name) && { layout }) }]),
      ),
    };
  }
  return {
    kind: 'one',
    artifact: {
      url: named.target_binary_url ?? '',
      checksum: named.target_binary_checksum,
      member: named.target_artifact_member,
      signature: named.target_artifact_signature as ArtifactSignature | null,
      ...(layout && { layout }),
      ...(files && { files }),
    },
  };
}

/** Fills the `target_…` fields from the first per-platform artifact, a file before an image, so that they are never empty. */
export function firstOf(artifacts: WrittenArtifacts): Omit<NamedArtifacts, 'release_spec'> {
  const entries = Object.entries(artifacts);
  const first = (entries.find(([key]) => !isImageKey(key)) ?? entries[0])?.[1];
  return {
    target_binary_url: first?.url ?? null,
    target_binary_checksum: first?.checksum ?? '',
    target_artifact_member: first?.member ?? null,
    target_artifact_signature: first?.signature ?? null,
    artifacts,
  };
}

/** Selects the kind of artifact that a component of the node `n` takes; null if the node has no such component. */
export function selectArtifactKind(
  binaryName: string | Expression<string>,
): AliasedRawBuilder<ArtifactKind | null, 'artifactKind'> {
  return sql<ArtifactKind | null>`(select artifact_kind from node_components
    where node_id = n.id and binary_name = ${binaryName})`.as('artifactKind');
}

/** Every artifact with the field that names it, for messages. */
export function fieldsOf(targets: TargetArtifacts): { field: string | null; artifact: TargetArtifact }[] {
  if (targets.kind === 'one') return [{ field: null, artifact: targets.artifact }];
  return Object.entries(targets.artifacts).map(([platform, artifact]) => ({
    field: `artifacts.${platform}`,
    artifact,
  }));
}

/** One file that hosts download. */
export interface Download {
  /** The field that holds it, such as `artifacts.linux/amd64.files.0`; null for the `target_…` fields. */
  readonly field: string | null;
  readonly platform: string | null;
  readonly url: string;
  readonly checksum: string;
  readonly signature: ArtifactSignature | null;
}

/** Every download of a release. Trust rules must see all of them, since a library runs just as the binary does. */
export function downloadsOf(targets: TargetArtifacts): Download[] {
  return fieldsOf(targets).flatMap(({ field, artifact: { url, checksum, signature, files = [] } }) => {
    const platform = field?.slice('artifacts.'.length) ?? null;
    const further = files.flatMap((file, index): Download[] => {
      if (file.url === undefined) return [];
      const at = field === null ? `target_files.${index}` : `${field}.files.${index}`;
      return [{ field: at, platform, url: file.url, checksum: file.checksum ?? '', signature: file.signature ?? null }];
    });
    return [{ field, platform, url, checksum, signature }, ...further];
  });
}

/** Reports files without a signature, so that the error appears at creation instead of on a host. */
export function missingSignatures(targets: TargetArtifacts): FieldError[] {
  return downloadsOf(targets)
    .filter(({ url, signature }) => signature === null && artifactKindOf(url) === 'file')
    .map(({ field, url }) => ({
      field: field === null ? 'target_artifact_signature' : `${field}.signature`,
      code: 'signature_missing',
      message: `The chain's runtime.yaml requires signatures: add the signature URL for ${url}.`,
    }));
}

function artifactOf({ url, checksum, member, signature, files }: WrittenArtifacts[string]): TargetArtifact {
  return { url, checksum, member: member ?? null, signature: signature ?? null, ...(files && { files }) };
}

/** Reports fields that fit none of the release's kinds of artifact. */
export function releaseProblems(release: NamedArtifacts, artifactKind: ArtifactKind): FieldError[] {
  const { layout, container_args } = releaseSpecOf(release);
  const images = fieldsOf(targetArtifacts(release)).filter((one) => requiredKind(one, artifactKind) === 'image');
  if (images.length === 0) {
    const message = 'The upgrade has no image, so it changes no container: remove "container".';
    return container_args ? [{ field: 'container', code: 'not_for_a_file', message }] : [];
  }
  const withFiles = images.filter(({ artifact }) => artifact.files !== undefined);
  const fields = withFiles.map(({ field }) => (field === null ? 'target_files' : `${field}.files`));
  return [...(layout && artifactKind === 'image' ? ['layout'] : []), ...fields].map((field) => ({
    field,
    code: 'not_for_an_image',
    message: `An image is installed whole: remove "${field}".`,
  }));
}
