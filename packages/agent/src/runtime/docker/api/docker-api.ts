import type Docker from 'dockerode';
import { callTimeoutMs, trackStep } from '../../../host/work-progress.ts';
import { withoutTag } from '../../artifacts/image-reference.ts';
import { ApiVersion } from './api-version.ts';
import type { ContainerInspect, ImageInspect } from './container-inspect.ts';
import { dockerError, nullOnStatus } from './docker-error.ts';

export const DEFAULT_SOCKET = '/var/run/docker.sock';

/** Timeout for every request except a stop or a pull, generous enough for a busy host. */
const ANSWER_MS = 60_000;

/** The fields of a container's inspect result that the agent reads. The others are copied unchanged. */
export interface ContainerView extends ContainerInspect {
  /** Id of its image. */
  readonly Image: string;
  readonly State: Docker.ContainerInspectInfo['State'];
  /** Since its last deliberate start. */
  readonly RestartCount: number;
}

export interface ImageView extends ImageInspect {
  readonly Id: string;
  /** `registry/repository@sha256:…` under which it was pulled. */
  readonly RepoDigests: readonly string[] | null;
  readonly Os: string;
  readonly Architecture: string;
  readonly Created?: string;
  readonly RootFS?: { readonly Layers?: readonly string[] };
}

/** Lets a call be aborted. */
export interface CallOptions {
  readonly abortSignal: AbortSignal;
}

/**
 * A client for Docker, or Podman's compatible API, on a Unix socket. Every failure is an `DockerError` that says what
 * was attempted and what to do. Calls time out by default.
 */
export class DockerApi {
  readonly socketPath: string;
  readonly #version: ApiVersion;

  constructor(socketPath: string = DEFAULT_SOCKET) {
    this.socketPath = socketPath;
    this.#version = new ApiVersion(socketPath);
  }

  /**
   * Runs one call.
   * @param what completes "could not …"
   * @param signal aborts the call; Docker may still finish what it started
   * @param limitMs timeout; null for none
   * @throws DockerError, or the signal's reason
   */
  async call<T>(
    what: string,
    signal: AbortSignal | null,
    work: (docker: Docker, options: CallOptions) => Promise<T>,
    limitMs: number | null = callTimeoutMs(ANSWER_MS),
  ): Promise<T> {
    const limit = limitMs === null ? null : AbortSignal.timeout(limitMs);
    const signals = [signal, limit].filter((given) => given !== null);
    try {
      signal?.throwIfAborted();
      const abortSignal = AbortSignal.any(signals);
      return await trackStep(what, work(await this.#docker(abortSignal), { abortSignal }));
    } catch (error) {
      if (signal?.aborted) throw signal.reason;
      const cause = limit?.aborted
        ? new Error(`no response within ${Number(limitMs) / 1000} s`, { cause: error })
        : error;
      throw dockerError(cause, what, this.socketPath);
    }
  }

  /** False for Podman, and behind a proxy that hides which engine answers. */
  isDocker(signal: AbortSignal): Promise<boolean> {
    return this.call("read Docker's version", signal, (_, { abortSignal }) => this.#version.isDocker(abortSignal));
  }

  /** Inspects a container; null when there is none with that name or id. */
  container(nameOrId: string): Promise<ContainerView | null> {
    return this.#inspect(`the container ${nameOrId}`, (docker) => docker.getContainer(nameOrId));
  }

  /** Inspects an image; null when it is not on this host. */
  image(reference: string): Promise<ImageView | null> {
    return this.#inspect(`the image ${reference}`, (docker) => docker.getImage(reference));
  }

  /** Inspects a network; null when there is none with that name. */
  network(name: string): Promise<Docker.NetworkInspectInfo | null> {
    return this.#inspect(`the network ${name}`, (docker) => docker.getNetwork(name));
  }

  images(): Promise<Docker.ImageInfo[]> {
    return this.call('list the images', null, (docker) => docker.listImages({ digests: true }));
  }

  /** Points `name`, a `repository[:tag]`, to an image. */
  async tag(id: string, name: string): Promise<void> {
    const repo = withoutTag(name);
    const tag = name.slice(repo.length + 1) || 'latest';
    await this.call(`tag the image ${name}`, null, (docker) => docker.getImage(id).tag({ repo, tag }));
  }

  /** Returns whether the reference is gone. An image that a container uses stays. */
  async removeImage(reference: string): Promise<boolean> {
    const removal = this.call(`remove the image ${reference}`, null, (docker) => docker.getImage(reference).remove());
    return (await removal.catch(nullOnStatus(404)).then(() => true, nullOnStatus(409))) ?? false;
  }

  #inspect<View>(what: string, find: (docker: Docker) => { inspect(): Promise<unknown> }): Promise<View | null> {
    const view = this.call(`inspect ${what}`, null, (docker) => find(docker).inspect() as Promise<View>);
    return view.catch(nullOnStatus(404));
  }

  /** dockerode is loaded on first use, so that agents without Docker do not pay for it. */
  async #docker(signal: AbortSignal): Promise<Docker> {
    const { default: Client } = await import('dockerode');
    const version = await this.#version.negotiate(signal);
    // An empty host overrides DOCKER_HOST in the agent's environment.
    return new Client({ socketPath: this.socketPath, host: '', ...(version && { version }) });
  }
}

/** The container that the agent manages, as every part of the Docker adapter knows it. */
export interface ManagedContainer {
  readonly name: string;
  readonly engine: DockerApi;

  /** The component's directory in the agent's state. */
  readonly folder: string;
  /** Null for a component without a data directory. */
  readonly backupRoot: string | null;
  /** The `config.json` with registry credentials. */
  readonly dockerConfig: string;
}
