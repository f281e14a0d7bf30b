import { isSameRepository, parsePinned, withoutTag } from '../../artifacts/image-reference.ts';
import type { ContainerInspect } from '../api/container-inspect.ts';
import { type ComposeMode, ComposeProject } from './compose/compose-project.ts';
import { type BuildSettings, composeRecipe, configuredRecipe } from './wrapper/build-recipe.ts';
import { type Wrapper, wrapperOf } from './wrapper/wrapper.ts';

/** From the agent's configuration. */
export interface SourceSettings {
  /** Default: `edit`. */
  readonly compose?: ComposeMode | undefined;
  readonly build?: BuildSettings | undefined;
}

/** What the operator creates the container from. */
export interface ContainerSources {
  /** Null without Compose; the reason if the project's files are not on this host. */
  readonly project: ComposeProject | string | null;
  /** Null unless the container's image is built locally on an image of the release's repository. */
  readonly wrapper: Wrapper | null;
}

/** Reads them from the host. @param url of the release */
export async function sourcesOf(
  container: ContainerInspect,
  settings: SourceSettings,
  url: string,
): Promise<ContainerSources> {
  const { compose = 'edit', build } = settings;
  const project = compose === 'ignore' ? null : await ComposeProject.of(container, compose);
  const [name, repository] = [imageName(container), parsePinned(url)?.repository];
  if (name === null || repository === undefined || isSameRepository(withoutTag(name), repository))
    return { project, wrapper: null };
  const recipe = build ? configuredRecipe(build) : project instanceof ComposeProject ? composeRecipe(project) : null;
  return { project, wrapper: recipe && (await wrapperOf(recipe, repository)) };
}

/** The tag that the container was created with; null if it was a digest or an id. */
export function imageName({ Config }: ContainerInspect): string | null {
  const name = String(Config.Image ?? '');
  return /^$|(^|@)sha256:/.test(name) ? null : name;
}
