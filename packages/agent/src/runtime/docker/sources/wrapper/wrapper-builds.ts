import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readJson, writeJson } from '../../../../host/record-file.ts';
import { lastWords, runCommand } from '../../../../host/run-command.ts';
import { type PinnedImage, pinnedReference } from '../../../artifacts/image-reference.ts';
import { RuntimeError } from '../../../contract/runtime-adapter.ts';
import type { ImageView, ManagedContainer } from '../../api/docker-api.ts';
import { dockerfileOn, type Wrapper } from './wrapper.ts';

const KEPT_BUILDS = 100;
/** The action's own timeout ends a build much sooner. */
const BUILD_LIMIT_MS = 24 * 3_600_000;

interface Build {
  /** Digest of the vendor's image, by which the control plane knows the release. */
  readonly checksum: string;
  readonly id: string;
  readonly created: string;
  /** The same image without the agent's label. The operator's next build gets it from the legacy builder's cache. */
  readonly parent?: string;
  /** The layers that any build on this release starts with. */
  readonly layers: readonly string[];
  /** Built for an upgrade that has not finished. Other builds are reused only by a rollback. */
  readonly pending: boolean;
}

/** Builds the operator's image on a new release, and remembers which release each build contains. */
export class WrapperBuilds {
  readonly #settings: ManagedContainer;

  constructor(settings: ManagedContainer) {
    this.#settings = settings;
  }

  /**
   * Builds under a tag of the agent, so the operator's tag still names the running image. It runs the `docker` command,
   * because Docker's API neither reads `.dockerignore` nor drives BuildKit.
   * @returns the image's id
   * @throws RuntimeError `build_failed`
   */
  async build(wrapper: Wrapper, base: PinnedImage, signal: AbortSignal): Promise<string> {
    const { engine, folder, dockerConfig } = this.#settings;
    const { context, dockerfile, args, options } = wrapper.recipe;
    const tag = this.#tagOf(base.digest);
    const reference = pinnedReference(base);
    const copy = join(folder, 'Dockerfile');
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFile(copy, dockerfileOn(wrapper, reference), { mode: 0o600 });
    const buildArgs = Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`);
    // It also gives the image another id than any build of the operator, which is known by that id.
    const label = `--label=org.opencontainers.image.base.digest=${base.digest}`;
    const call = {
      program: 'docker',
      args: ['build', '--force-rm', `--file=${copy}`, `--tag=${tag}`, label, ...buildArgs, ...options, context],
      env: { PATH: process.env.PATH, DOCKER_HOST: `unix://${engine.socketPath}`, DOCKER_CONFIG: dirname(dockerConfig) },
      cwd: folder,
      timeoutMs: BUILD_LIMIT_MS,
    };
    const { code, output } = await runCommand(call, signal);
    await rm(copy, { force: true });
    signal.throwIfAborted();
    const built = code === 0 ? await engine.image(tag) : null;
    if (built === null)
      throw new RuntimeError('build_failed', `${dockerfile} could not be built on ${reference}${lastWords(output)}`);
    const baseLayers = layersOf(await engine.image(reference));
    const layers = startsWith(layersOf(built), baseLayers) ? baseLayers : layersOf(built);
    const isRunning = built.Parent === (await engine.container(this.#settings.name))?.Image;
    const parent = built.Parent && !isRunning ? { parent: String(built.Parent) } : {};
    const build = {
      ...parent,
      checksum: base.digest,
      id: built.Id,
      created: built.Created ?? '',
      layers,
      pending: true,
    };
    await this.#write([...(await this.#read()).filter(({ id }) => id !== built.Id), build]);
    return built.Id;
  }

  /** The id of the latest build on a release, which may have been pruned since; null if there is none to reuse. */
  async idOf(checksum: string, isRollback: boolean): Promise<string | null> {
    return (
      (await this.#read()).findLast((build) => build.checksum === checksum && (isRollback || build.pending))?.id ?? null
    );
  }

  /**
   * The release in an image that the agent built, or that the operator has built since on the same release. Null for
   * any other image.
   */
  async checksumOf(id: string): Promise<string | null> {
    const builds = await this.#read();
    const own = builds.find((build) => build.id === id || build.parent === id);
    const image = own === undefined && builds.length > 0 ? await this.#settings.engine.image(id) : null;
    const isRebuildOf = ({ created, layers }: Build) =>
      Date.parse(image?.Created ?? '') >= Date.parse(created) && startsWith(layersOf(image), layers);
    return (own ?? builds.findLast(isRebuildOf))?.checksum ?? null;
  }

  /** Makes an image from a backup the latest build on its release. The operator may have built it. */
  async adopt(checksum: string, id: string): Promise<void> {
    const builds = await this.#read();
    const latest = builds.findLast((build) => build.checksum === checksum);
    if (latest !== undefined && latest.id !== id) await this.#write([...builds, { ...latest, id }]);
  }

  /** Ends the pending builds that `isDone` selects, and removes the agent's tag from those that are not `needed`. */
  async release(isDone: (checksum: string) => boolean, needed: ReadonlySet<string>): Promise<void> {
    const builds = await this.#read();
    if (builds.length === 0) return;
    await this.#write(builds.map((build) => (isDone(build.checksum) ? { ...build, pending: false } : build)));
    for (const checksum of new Set(builds.map((build) => build.checksum))) {
      if (isDone(checksum) && !needed.has(checksum)) await this.#settings.engine.removeImage(this.#tagOf(checksum));
    }
  }

  #tagOf(checksum: string): string {
    return `hoodcloud-build:${this.#settings.name.slice(0, 100)}-${checksum.slice(-12)}`;
  }

  async #read(): Promise<Build[]> {
    return (await readJson<Build[]>(join(this.#settings.folder, 'builds.json'))) ?? [];
  }

  #write(builds: readonly Build[]): Promise<void> {
    return writeJson(join(this.#settings.folder, 'builds.json'), builds.slice(-KEPT_BUILDS));
  }
}

function layersOf(image: ImageView | null): readonly string[] {
  return image?.RootFS?.Layers ?? [];
}

function startsWith(layers: readonly string[], first: readonly string[]): boolean {
  return first.length > 0 && first.every((layer, index) => layers[index] === layer);
}
