import type Docker from 'dockerode';
import {
  type ContainerInspect,
  type ImageInspect,
  isUnset,
  type RestartPolicy,
  shortId,
} from '../api/container-inspect.ts';
import { operatorsConfig } from './clone-config.ts';
import { cloneMounts } from './clone-mounts.ts';
import { cloneNetworks, type NetworkConnect } from './clone-networks.ts';

export interface CloneRequest {
  /** The old container, inspected before its name or restart policy was changed. */
  readonly container: ContainerInspect;
  /** The old container's image. */
  readonly oldImage: ImageInspect;
  /** The clone's image: reference or id. */
  readonly image: string;
  /** The agent's own labels for the clone. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Prefix of the agent's labels from an earlier upgrade, which are not copied. */
  readonly ownLabelPrefix?: string;
}

/** The steps that create the clone: `create`, `disconnect`, `connect`, and `restartPolicy` once it may run. */
export interface ContainerClone {
  readonly create: Docker.ContainerCreateOptions;
  readonly disconnect: readonly string[];
  readonly connect: readonly NetworkConnect[];
  /** The operator's policy. The clone is created with `no`, so that Docker does not start it early. */
  readonly restartPolicy: RestartPolicy;
}

/**
 * Describes a container that differs from another only in its image. It keeps the name, mounts and their data
 * (including anonymous volumes), networks, limits, privileges, environment and labels. Pure. Unknown fields are copied.
 */
export function cloneOf(request: CloneRequest): ContainerClone {
  const { container, oldImage, image, labels = {}, ownLabelPrefix } = request;
  const config = operatorsConfig(container, oldImage);
  const carriedLabels = Object.entries((config.Labels as Record<string, string> | undefined) ?? {}).filter(
    ([label]) => ownLabelPrefix === undefined || !label.startsWith(ownLabelPrefix),
  );
  const networks = cloneNetworks(container);
  const create = {
    ...config,
    ...hostName(container),
    name: container.Name.replace(/^\//, ''),
    Image: image,
    Labels: { ...Object.fromEntries(carriedLabels), ...labels },
    ...networks.create,
    HostConfig: {
      ...container.HostConfig,
      ...cloneMounts(container),
      Links: (container.HostConfig.Links ?? []).map(asLink),
      ...ulimits(container),
      ContainerIDFile: '',
      RestartPolicy: { Name: 'no', MaximumRetryCount: 0 },
    },
  };
  return {
    // dockerode's type omits fields that Docker supports.
    create: create as unknown as Docker.ContainerCreateOptions,
    disconnect: networks.disconnect,
    connect: networks.connect,
    restartPolicy: container.HostConfig.RestartPolicy ?? { Name: 'no', MaximumRetryCount: 0 },
  };
}

/**
 * Creates the clone without starting it. If connecting its networks fails, it is removed, so the container is either
 * complete or absent. A crash in between leaves one that never started: remove it and call again.
 * @throws Docker's error
 */
export async function createClone(engine: Docker, clone: ContainerClone): Promise<Docker.Container> {
  const container = await engine.createContainer(clone.create);
  try {
    for (const network of clone.disconnect) await engine.getNetwork(network).disconnect({ Container: container.id });
    for (const { network, endpoint } of clone.connect) {
      await engine.getNetwork(network).connect({ Container: container.id, EndpointConfig: endpoint });
    }
  } catch (error) {
    await container.remove();
    throw error;
  }
  return container;
}

/**
 * The host name defaults to the short id. In the host's or another container's namespace it belongs to that namespace,
 * and Docker refuses to set it.
 */
function hostName({ Id, Config, HostConfig }: ContainerInspect): { Hostname?: string; Domainname?: string } {
  if (HostConfig.NetworkMode.startsWith('container:') || HostConfig.UTSMode === 'host') return {};
  const chosen = { Hostname: Config.Hostname === shortId(Id) ? '' : Config.Hostname, Domainname: Config.Domainname };
  return Object.fromEntries(Object.entries(chosen).filter(([, name]) => !isUnset(name)));
}

/** Podman shows `RLIMIT_NOFILE` and takes `nofile`, which is what Docker shows. */
function ulimits({ HostConfig }: ContainerInspect): { Ulimits?: unknown } {
  if (HostConfig.Ulimits === undefined || HostConfig.Ulimits === null) return {};
  const named = HostConfig.Ulimits.map((ulimit) => ({
    ...ulimit,
    Name: ulimit.Name.toLowerCase().replace(/^rlimit_/, ''),
  }));
  return { Ulimits: named };
}

/** `/db:/web/alias`, as inspect shows a legacy link, in the form that `create` takes: `db:alias`. */
function asLink(shown: string): string {
  const [target = '', alias = ''] = shown.split(':');
  return `${target.replace(/^\//, '')}:${alias.slice(alias.lastIndexOf('/') + 1)}`;
}
