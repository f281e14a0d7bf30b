import { AgentError } from '../../../errors/agent-error.ts';
import { parsePinned, withoutTag } from '../../artifacts/image-reference.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DefinedArtifact } from '../../contract/service-definition.ts';
import { wordsOf } from '../api/command-line.ts';
import type { ContainerView, DockerApi, ManagedContainer } from '../api/docker-api.ts';
import { containerArgs } from '../clone/container-args.ts';
import { setComposeCommand } from './compose/compose-command.ts';
import { composeImage, setComposeImage, type TaggedImage } from './compose/compose-image.ts';
import { ComposeProject } from './compose/compose-project.ts';
import { type ContainerSources, type SourceSettings, sourcesOf } from './container-sources.ts';
import type { SourcePlan } from './source-files.ts';
import { setBase, type Wrapper } from './wrapper/wrapper.ts';

type Parts = Pick<ManagedContainer, 'name' | 'engine'> & { readonly settings: SourceSettings };

/**
 * What must change in the operator's files so that they create the container that an attempt leaves. Writes nothing.
 * @param container as it was before the attempt
 * @throws AgentError `compose_refused` | `arguments_refused` | `build_failed`
 */
export async function planSources(
  parts: Parts,
  container: ContainerView,
  artifact: DefinedArtifact,
): Promise<SourcePlan> {
  try {
    return await plan(parts, container, artifact, await sourcesOf(container, parts.settings, artifact.url));
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    // A broken Compose file must not keep a node on a bad release.
    if (artifact.definition?.undoesAttemptId) return { changes: [], notes: [error.message] };
    if (error.code !== 'config_edit_refused') throw error;
    const message = `${error.message}. Fix the file, or set "compose: ignore" in agent.yaml`;
    throw new RuntimeError('compose_refused', message, { cause: error });
  }
}

async function plan(
  { name, engine }: Parts,
  container: ContainerView,
  artifact: DefinedArtifact,
  sources: ContainerSources,
): Promise<SourcePlan> {
  const { wrapper } = sources;
  const project = sources.project instanceof ComposeProject ? sources.project : null;
  const image = await taggedImage(engine, artifact, project !== null);
  const notes =
    typeof sources.project === 'string'
      ? [`Compose created ${name}, but ${sources.project}. Update its image there, or the next "up" reverts it`]
      : [];
  const dockerfile = wrapper && image ? setBase(wrapper, image) : [];
  if (wrapper !== null) notes.push(...wrapperNotes(wrapper, container));
  else if (project !== null && image !== null && !(await namesRelease(engine, project, artifact))) {
    setComposeImage(project, image, String(container.Config.Image));
    if (project.settings(['build']).length > 0)
      notes.push(`${name} gets the manifest's image, so remove "build" from its Compose service`);
  }
  const change = artifact.definition?.args;
  if (change && project !== null) {
    setComposeCommand(project, change, {
      before: wordsOf(container.Config.Cmd),
      after: containerArgs(container, change),
    });
  }
  const changes = project?.changes() ?? [];
  if (changes.length > 0)
    notes.push('The Compose files are updated too, and the next "up" recreates the container once');
  return { changes: [...changes, ...dockerfile], notes };
}

function wrapperNotes({ recipe: { dockerfile, unsupported, project } }: Wrapper, { Config }: ContainerView): string[] {
  if (unsupported.length > 0) {
    throw new RuntimeError(
      'build_failed',
      `${Config.Image} cannot be rebuilt, because the agent does not support build.${unsupported.join(', build.')}: build and push the image yourself, and name it in the manifest`,
    );
  }
  const sharing = project?.servicesSharing(['image']) ?? [];
  const others = sharing.length === 0 ? '' : `; the next "up" gives it to ${sharing.join(', ')} too`;
  return [`${Config.Image} is built from ${dockerfile} on the release before the stop${others}`];
}

/** Whether the Compose files already lead to the release, for example by a tag. */
async function namesRelease(
  engine: DockerApi,
  project: ComposeProject,
  { checksum }: DefinedArtifact,
): Promise<boolean> {
  const reference = composeImage(project);
  const pinned = parsePinned(reference);
  if (pinned !== null) return pinned.digest === checksum;
  // A reference with a variable of the operator's shell may be incomplete.
  const image = /^\w[\w./:-]*\w$/.test(reference) ? await engine.image(reference) : null;
  return image?.Id === checksum || (image?.RepoDigests ?? []).some((one) => one.endsWith(`@${checksum}`));
}

/** Null for an image that has no name in a registry. @param mayAsk whether to look for the name of a local image */
async function taggedImage(
  engine: DockerApi,
  { url, checksum, definition }: DefinedArtifact,
  mayAsk: boolean,
): Promise<TaggedImage | null> {
  const local = url === '' && mayAsk ? await engine.images() : [];
  const reference =
    url || local.flatMap(({ RepoDigests }) => RepoDigests ?? []).find((one) => one.endsWith(`@${checksum}`));
  const pinned = parsePinned(reference ?? '');
  if (pinned === null) return null;
  const name = reference?.split('@')[0] ?? '';
  const version = (definition?.version ?? '').replaceAll(/[^\w.-]/g, '_').replace(/^[.-]/, '_');
  return { ...pinned, tag: name.slice(withoutTag(name).length + 1) || version || 'pinned' };
}
