import { parsePinned } from '../../artifacts/image-reference.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { withoutLaunchers } from '../api/command-line.ts';
import { ContainerFiles } from '../api/container-files.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi, ImageView } from '../api/docker-api.ts';
import { looksLikeWrapper, namedFiles, replacedEntrypoint, uidOf } from './image-change.ts';

/** A container and its image. */
export interface Side {
  readonly container: ContainerView;
  readonly image: ImageView;
}

const WRAPPER_ADVICE =
  'Build your image on top of the new release, push it to a registry and name it in the manifest; or mount the wrapper into the container and set it as the entrypoint there. The agent rebuilds the image itself if its Compose service has a "build" section, or agent.yaml has runtime.build, and a FROM names the repository of the release.';

/**
 * Checks that the node keeps its user and its wrapper under the new image.
 * @param next the placeholder: the node's clone with the new image and the node's mounts
 * @throws RuntimeError `wrapper_dropped` | `user_changed`, with every reason in the message
 */
export async function requireSameSetUp(engine: DockerApi, present: Side, next: Side): Promise<void> {
  const files = {
    present: new ContainerFiles(engine, present.container),
    next: new ContainerFiles(engine, next.container),
  };
  const wrapper = (await lostFile(present, next, files)) ?? (await lostEntrypoint(present, next, files));
  const user = await changedUser(present, next, files);
  if (wrapper !== null)
    throw new RuntimeError('wrapper_dropped', [wrapper, WRAPPER_ADVICE, user ?? ''].join(' ').trim());
  if (user !== null) throw new RuntimeError('user_changed', user);
}

interface Files {
  readonly present: ContainerFiles;
  readonly next: ContainerFiles;
}

async function lostFile(present: Side, next: Side, files: Files): Promise<string | null> {
  for (const word of namedFiles(present.container, present.image, next.image)) {
    const path = await files.present.find(word).catch(() => null); // an argument need not be a valid path
    if (path === null || (await files.next.find(word)) !== null) continue;
    // a file that the node itself wrote, such as a log, comes back by itself
    const isWritten = (await files.present.changes()).some(({ Path }) => Path === path);
    if (isWritten && !word.endsWith('.sh')) continue;
    return `Container ${nameOf(present.container)} is started with ${word}, which the new image does not have.`;
  }
  return null;
}

/** A vendor may change its own entrypoint between releases, and so may an operator who builds both images. */
async function lostEntrypoint(present: Side, next: Side, files: Files): Promise<string | null> {
  const entrypoint = replacedEntrypoint(present.container, present.image, next.image);
  if (entrypoint === null) return null;
  const [before = [], after = []] = [present, next].map(({ image }) => repositoriesOf(image));
  if (after.length === 0 || before.some((repository) => after.includes(repository))) return null;
  if (before.length > 0) {
    // from another repository: the operator's wrapper, unless the vendor has only moved
    const [program = ''] = withoutLaunchers(entrypoint);
    if (!looksLikeWrapper(program) || (await files.next.find(program)) !== null) return null;
  }
  const origin = before.length === 0 ? 'locally built image' : 'image';
  return `Container ${nameOf(present.container)} is started by ${entrypoint.join(' ').replaceAll(/\s+/g, ' ').slice(0, 200)} of the ${origin} ${present.container.Config.Image}, and the new image would start the node without it.`;
}

async function changedUser(present: Side, next: Side, files: Files): Promise<string | null> {
  const [before = '', after = ''] = [present, next].map(({ container }) => String(container.Config.User ?? ''));
  const [was, will] = await Promise.all([resolveUser(before, files.present), resolveUser(after, files.next)]);
  if (was === null || was === will) return null;
  const target = will === null ? `${after}, a user that it does not have` : describeUser(after, will);
  // A user that is written exactly like the image's own is indistinguishable from an inherited one.
  const pinned = before === `${was}:${was}` ? `${was}` : `${was}:GID`;
  return `Container ${nameOf(present.container)} runs as ${describeUser(before, was)}, and the new image would run it as ${target}, so its files would have the wrong owner. To keep the user, recreate the container with --user ${pinned} (Compose: user: "${pinned}") and retry. To change it, stop the node, chown its data, and recreate it with the new user first.`;
}

async function resolveUser(user: string, files: ContainerFiles): Promise<number | null> {
  return uidOf(user, /^\d*(:|$)/.test(user) ? '' : await files.text('/etc/passwd'));
}

function describeUser(user: string, uid: number): string {
  return /^\d+(:|$)/.test(user) ? `uid ${uid}` : `${user || 'root'} (uid ${uid})`;
}

function repositoriesOf({ RepoDigests }: ImageView): string[] {
  return (RepoDigests ?? []).flatMap((reference) => parsePinned(reference)?.repository ?? []);
}
