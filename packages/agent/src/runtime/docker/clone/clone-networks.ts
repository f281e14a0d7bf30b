import { type ContainerInspect, type Endpoint, isUnset, type Json, shortId } from '../api/container-inspect.ts';

/** The name of the network for mode `default` or `bridge`, in Docker and in Podman. */
const DEFAULT_NETWORKS = ['bridge', 'podman'];

/** How the clone joins its networks: the main one with `create`, the others between `create` and the start. */
export interface CloneNetworks {
  /** Into the body of `create`. */
  readonly create: { readonly MacAddress?: string; readonly NetworkingConfig?: Json };
  readonly connect: readonly NetworkConnect[];
  /** Networks that `create` joins, but that the container had been disconnected from. */
  readonly disconnect: readonly string[];
}

export interface NetworkConnect {
  /** Its id, or its name if Docker reported no id. */
  readonly network: string;
  readonly endpoint: Json;
}

/**
 * The container's networks, with the aliases and fixed addresses that the operator chose. Addresses and MACs that
 * Docker assigned are not copied. Only a MAC in `Config` is the operator's; an endpoint shows whichever is in use.
 */
export function cloneNetworks(container: ContainerInspect): CloneNetworks {
  const mode = container.HostConfig.NetworkMode;
  if (isSolitary(mode)) return { create: {}, connect: [], disconnect: [] };
  const isDefault = mode === 'default' || mode === 'bridge' || mode === '';
  const networks = Object.entries(container.NetworkSettings.Networks ?? {});
  const main = networks.find(([name, endpoint]) => isMain(mode, isDefault, name, endpoint));
  const others = networks.filter((network) => network !== main);
  const mac = container.Config.MacAddress;
  const chosenMac = mac === undefined || mac === '' ? {} : { MacAddress: mac };
  return {
    create: {
      ...chosenMac,
      ...(main === undefined || isDefault
        ? {}
        : { NetworkingConfig: { EndpointsConfig: { [mode]: { ...chosen(container, main[1]), ...chosenMac } } } }),
    },
    connect: others.map(([name, endpoint]) => ({
      network: isUnset(endpoint.NetworkID) ? name : (endpoint.NetworkID ?? name),
      endpoint: DEFAULT_NETWORKS.includes(name) ? onDefaultBridge(endpoint) : chosen(container, endpoint),
    })),
    disconnect: main === undefined ? [isDefault ? 'bridge' : mode] : [],
  };
}

/** Whether the container uses the host's network, another container's or none, and so has no endpoints to copy. */
export function isSolitary(networkMode: string): boolean {
  return networkMode === 'host' || networkMode === 'none' || networkMode.startsWith('container:');
}

function isMain(mode: string, isDefault: boolean, name: string, endpoint: Endpoint): boolean {
  if (isDefault) return DEFAULT_NETWORKS.includes(name);
  return name === mode || (!isUnset(endpoint.NetworkID) && endpoint.NetworkID === mode);
}

/** The endpoint settings that the operator chose. Docker itself adds the short id to the aliases. */
function chosen(container: ContainerInspect, endpoint: Endpoint): Json {
  const aliases = (endpoint.Aliases ?? []).filter((alias) => alias !== shortId(container.Id));
  const { IPAMConfig, Links, DriverOpts, GwPriority } = endpoint;
  return setOnly({ IPAMConfig, Links, DriverOpts, GwPriority, Aliases: aliases });
}

/** The default bridge rejects aliases and fixed addresses. */
function onDefaultBridge({ DriverOpts, GwPriority }: Endpoint): Json {
  return setOnly({ DriverOpts, GwPriority });
}

function setOnly(fields: Json): Json {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isUnset(value)));
}
