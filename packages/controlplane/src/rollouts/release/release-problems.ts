import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { ArtifactKind } from '@hoodcloud/domain/release/artifact-kind';
import { requiredKind } from '@hoodcloud/domain/rollout/validation/rollout-rule-input';
import { releaseSpecOf } from './release-spec.ts';
import { fieldsOf, type NamedArtifacts, targetArtifacts } from './target-artifacts.ts';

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
