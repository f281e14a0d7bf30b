import { isSameRepository, type PinnedImage, withoutTag } from '../../../artifacts/image-reference.ts';
import { type ComposeProject, scalarOf } from './compose-project.ts';
import { expand, solveLastVariable } from './interpolation.ts';

/** An image by its digest. The tag is only for people: Docker ignores it. */
export interface TaggedImage extends PinnedImage {
  readonly tag: string;
}

/** The ways to write an image in place of `current`, best first. They keep its spelling of the repository. */
export function referencesOf({ repository, tag, digest }: TaggedImage, current: string): [string, string] {
  const written = withoutTag(current.split('@')[0] ?? '');
  const name = isSameRepository(written, repository) ? written : repository;
  return [`${name}:${tag}@${digest}`, `${name}@${digest}`];
}

/** The image that Compose would use for the service; empty if its files name none. */
export function composeImage(project: ComposeProject): string {
  return expand(scalarOf(project.settings(['image']).at(-1)) ?? '', project.variables);
}

/** @param running the reference that the container was created with */
export function setComposeImage(project: ComposeProject, image: TaggedImage, running: string): void {
  const current = composeImage(project);
  const wanted = referencesOf(image, current);
  const text = scalarOf(project.settings(['image']).at(-1)) ?? '';
  if (!setThroughVariable(project, text, wanted, current === running)) project.set(['image'], wanted[0]);
}

/**
 * Makes a text expand to one of `wanted` by setting its last variable in the env file, unless that would change
 * something else too, such as another service's image.
 * @param mayAdd whether a variable that the env file lacks is known not to come from the operator's shell
 * @returns whether it was set
 */
export function setThroughVariable(
  project: ComposeProject,
  text: string,
  wanted: readonly string[],
  mayAdd: boolean,
): boolean {
  const { variables } = project;
  const solved = solveLastVariable(text, variables, wanted);
  if (solved === null || project.isOverriding || !project.isUsedOnce(solved.name)) return false;
  if (!mayAdd && !Object.hasOwn(variables, solved.name)) return false;
  return project.setVariable(solved.name, solved.value);
}
