import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import { artifactKindOf } from '@hoodcloud/domain/release/artifact-kind';
import { imagePinned } from '@hoodcloud/domain/rollout/validation/artifact-rules';
import { certainRefusals } from '@hoodcloud/domain/rollout/validation/host-refusals';

/** What creating a rollout would refuse in a manifest that fits its schema, as far as it shows without the chain. */
export function creationProblems(manifest: UpgradeManifest): string[] {
  const artifacts = manifest.artifacts
    ? Object.entries(manifest.artifacts).map(([platform, one]) => ({ ...one, field: `artifacts.${platform}` }))
    : [{ field: null, url: manifest.target_url ?? '', checksum: manifest.target_checksum ?? '' }];
  const isImage = artifacts.every(({ url }) => artifactKindOf(url) === 'image');
  const release = { artifacts, artifactKind: isImage ? 'image' : 'file' } as const;
  const configPaths = manifest.config_changes.map(({ path }) => path);
  const problems = [...imagePinned(release), ...certainRefusals(release, configPaths)].map(
    ({ field, message }) => `"${field.replace('target_binary_', 'target_')}": ${message}`,
  );
  const lacksPlan = manifest.state_compatibility.migration_type === 'breaking' && !manifest.recovery_plan?.trim();
  return lacksPlan ? [...problems, '"recovery_plan": is missing, and a breaking migration needs one'] : problems;
}
