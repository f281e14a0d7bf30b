import type Docker from 'dockerode';
import { ApiVersion } from './api-version.ts';
import type { ContainerInspect, ImageInspect } from './container-inspect.ts';
import { type DockerError, dockerError, hasStatus } from './docker-error.ts';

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
    limitMs: number | null = ANSWER_MS,
  ): Promise<T> {
    const limit = limitMs === null ? null : AbortSignal.timeout(limitMs);
    const signals = [signal, limit].filter((given) => given !== null);
    try {
      signal?.throwIfAborted();
      const abortSignal = AbortSignal.any(signals);
      return await work(await this.#docker(abortSignal), { abortSignal });
    } catch (error) {
      if (signal?.aborted) throw signal.reason;
      if (limit?.aborted) throw this.#silent(what, error);
      throw dockerError(error, what, this.socketPath);
    }
  }

  /** Inspects a container; null when there is none with that name or id. */
  container(nameOrId: string): Promise<ContainerView | null> {
    return orNull(
      this.call(
        `inspect the container ${nameOrId}`,
        null,
        async (docker) => (await docker.getContainer(nameOrId).inspect()) as unknown as ContainerView,
      ),
    );
  }

  /** Inspects an image; null when it is not on this host. */
  image(reference: string): Promise<ImageView | null> {
    return orNull(
      this.call(
        `inspect the image ${reference}`,
        null,
        async (docker) => (await docker.getImage(reference).inspect()) as unknown as ImageView,
      ),
    );
  }

  /** Inspects a network; null when there is none with that name. */
  network(name: string): Promise<Docker.NetworkInspectInfo | null> {
    return orNull(this.call(`inspect the network ${name}`, null, (docker) => docker.getNetwork(name).inspect()));
  }

  /** dockerode is loaded on first use, so that agents without Docker do not pay for it. */
  async #docker(signal: AbortSignal): Promise<Docker> {
    const { default: Client } = await import('dockerode');
    const version = await this.#version.negotiate(signal);
    // An empty host overrides DOCKER_HOST in the agent's environment.
    return new Client({ socketPath: this.socketPath, host: '', ...(version && { version }) });
  }

  #silent(what: string, cause: unknown): DockerError {
    const silence = new Error(`no response within ${ANSWER_MS / 1000} s`, { cause });
    return dockerError(silence, what, this.socketPath);
  }
}

async function orNull<T>(found: Promise<T>): Promise<T | null> {
  try {
    return await found;
  } catch (error) {
    if (hasStatus(error, 404)) return null;
    throw error;
  }
}
