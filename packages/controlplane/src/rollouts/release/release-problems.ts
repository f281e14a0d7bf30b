import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { releaseSpecOf } from './release-spec.ts';
import { fieldsOf, type NamedArtifacts, targetArtifacts } from './target-artifacts.ts';

/** Reports fields that do not fit the component's kind of artifact, which only the chain's profile knows. */
export function releaseProblems(
  release: NamedArtifacts & { readonly binary_name: string | null },
  artifactKind: 'file' | 'image',
): FieldError[] {
  const { layout, container_args } = releaseSpecOf(release);
  if (artifactKind === 'file') {
    const message = `${release.binary_name} is a file in the chain's profile, so it has no container: remove "container".`;
    return container_args ? [{ field: 'container', code: 'not_for_a_file', message }] : [];
  }
  const withFiles = fieldsOf(targetArtifacts(release)).filter(({ artifact }) => artifact.files !== undefined);
  const fields = withFiles.map(({ field }) => (field === null ? 'target_files' : `${field}.files`));
  return [...(layout ? ['layout'] : []), ...fields].map((field) => ({
    field,
    code: 'not_for_an_image',
    message: `${release.binary_name} is an image in the chain's profile, which is installed whole: remove "${field}".`,
  }));
}
